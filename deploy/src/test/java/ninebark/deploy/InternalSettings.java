package ninebark.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.stream.Stream;
import ninebark.deploy.setup.config.NinebarkConfig;

/**
 * Lets a test change settings that have no key in the configuration file, such as the length of a
 * stripe.
 */
public final class InternalSettings {
  private InternalSettings() {}

  /**
   * Returns a copy with one other value.
   *
   * @param path the names of the nested components, such as {@code stripes.internal.stripeBytes}
   */
  public static NinebarkConfig with(NinebarkConfig config, String path, Object value)
      throws ReflectiveOperationException {
    return (NinebarkConfig) replace(config, path, value);
  }

  private static Object replace(Object record, String path, Object value)
      throws ReflectiveOperationException {
    var names = path.split("\\.", 2);
    var components = record.getClass().getRecordComponents();
    assertThat(components).extracting(RecordComponent::getName).contains(names[0]);
    var values = new ArrayList<Object>();
    for (var component : components) {
      var old = component.getAccessor().invoke(record);
      if (component.getName().equals(names[0])) {
        values.add(names.length == 1 ? value : replace(old, names[1], value));
      } else {
        values.add(old);
      }
    }
    var types = Stream.of(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
    return record.getClass().getConstructor(types).newInstance(values.toArray());
  }
}
