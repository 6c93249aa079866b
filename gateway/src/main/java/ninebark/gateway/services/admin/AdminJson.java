package ninebark.gateway.services.admin;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.Nulls;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/**
 * Writes the records that admin endpoints serve as JSON, and reads them in the command line.
 *
 * <p>The names of the record components are the names of the JSON fields. They carry their unit;
 * times are ISO 8601. An empty {@code Optional} is left out. A reader ignores fields that it does
 * not know, and takes 0 or empty for those that are missing, so that a command can talk to a server
 * of another version.
 */
public final class AdminJson {
  private static final JsonMapper MAPPER =
      JsonMapper.builder()
          .changeDefaultPropertyInclusion(
              was -> was.withValueInclusion(JsonInclude.Include.NON_ABSENT))
          .changeDefaultNullHandling(was -> was.withValueNulls(Nulls.AS_EMPTY))
          // Methods such as isLate() compute something from the components: they are no fields.
          .changeDefaultVisibility(
              was -> was.withIsGetterVisibility(JsonAutoDetect.Visibility.NONE))
          .disable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
          .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_ENUMS)
          .enable(EnumFeature.WRITE_ENUMS_TO_LOWERCASE)
          .disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .enable(SerializationFeature.INDENT_OUTPUT)
          .addModule(new SimpleModule().setDeserializerModifier(new EmptyRecords()))
          .build();

  private AdminJson() {}

  /**
   * @param view a record, whose values are records, collections and simple values
   */
  public static String write(Object view) {
    return MAPPER.writeValueAsString(view) + "\n";
  }

  public static <V> V read(String json, Class<V> view) {
    return MAPPER.readValue(json, view);
  }
}
