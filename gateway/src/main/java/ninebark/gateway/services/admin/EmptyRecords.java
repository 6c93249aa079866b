package ninebark.gateway.services.admin;

import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.DelegatingDeserializer;

/**
 * Makes Jackson read a missing record as if it were {@code {}}, so that each of its components is 0
 * or empty. By itself, Jackson passes null for all components, which fails for a number.
 */
final class EmptyRecords extends ValueDeserializerModifier {
  private static final long serialVersionUID = 1;

  @Override
  public ValueDeserializer<?> modifyDeserializer(
      DeserializationConfig config, BeanDescription.Supplier type, ValueDeserializer<?> usual) {
    return type.getBeanClass().isRecord() ? new RecordDeserializer(usual) : usual;
  }

  private static final class RecordDeserializer extends DelegatingDeserializer {
    RecordDeserializer(ValueDeserializer<?> usual) {
      super(usual);
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> usual) {
      return new RecordDeserializer(usual);
    }

    @Override
    public Object getEmptyValue(DeserializationContext context) {
      return context.readTreeAsValue(context.getNodeFactory().objectNode(), handledType());
    }
  }
}
