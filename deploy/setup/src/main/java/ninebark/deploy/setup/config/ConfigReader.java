package ninebark.deploy.setup.config;

import com.google.re2j.Pattern;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import ninebark.erasure.Scheme;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.units.ByteSize;
import ninebark.storagenode.units.TimeSpan;
import tools.jackson.databind.JsonNode;

/**
 * Converts a parsed file into a tree of records. Every key of the file must be a component of its
 * record; keys that the file leaves out keep their defaults. All problems are collected, each with
 * its path in the file.
 *
 * <p>The component {@code idleTimeout} is the key {@code idle-timeout}. A number whose name
 * contains {@code Bytes} is written as a size, a {@link Duration} with its unit. In a map, {@code
 * NAME: null} removes a default entry; a new entry has the values of the constant {@code DEFAULT}
 * of its type, if there is one, where the file gives none. A component {@code internal} is no key:
 * it holds values that no operator has a reason to change.
 */
final class ConfigReader {
  private final List<String> problems = new ArrayList<>();

  List<String> problems() {
    return problems;
  }

  /** Reads a record over its defaults. A wrong value is reported and keeps its default. */
  <R extends Record> R read(JsonNode node, R defaults, String path) {
    @SuppressWarnings("unchecked") // getClass of an R gives a Class of R
    var type = (Class<R>) defaults.getClass();
    return read(node, type, Optional.of(defaults), path).orElse(defaults);
  }

  private <R extends Record> Optional<R> read(
      JsonNode node, Class<R> type, Optional<R> defaults, String path) {
    if (!node.isObject()) {
      problems.add(at(path) + "found " + describe(node, path) + ", expected keys and values");
      return Optional.empty();
    }
    var keys = keys(type);
    for (var name : node.propertyNames()) {
      if (!keys.contains(name)) {
        problems.add(
            at(join(path, name)) + "unknown key, expected one of " + String.join(", ", keys));
      }
    }
    var components = type.getRecordComponents();
    var values = new Object[components.length];
    int before = problems.size();
    for (int i = 0; i < components.length; i++) {
      var component = components[i];
      values[i] =
          component(node, component, defaults.map(record -> get(component, record)), path)
              .orElse(null);
    }
    if (problems.size() > before && Arrays.stream(values).anyMatch(value -> value == null)) {
      return Optional.empty();
    }
    return construct(type, components, values, path);
  }

  /** Returns the value of a component: from the file, or else its default. */
  private Optional<Object> component(
      JsonNode node, RecordComponent component, Optional<Object> inherited, String path) {
    boolean isOptional = component.getType() == Optional.class;
    var child = isKey(component) ? node.get(key(component.getName())) : null;
    var childPath = join(path, key(component.getName()));
    if (child != null && !child.isNull()) {
      return value(child, component.getName(), component.getGenericType(), inherited, childPath)
          .or(() -> inherited);
    }
    if (isOptional && (child != null || inherited.isEmpty())) {
      return Optional.of(Optional.empty());
    }
    if (component.getType() == Map.class && inherited.isEmpty()) {
      return Optional.of(Map.of());
    }
    if (inherited.isEmpty()) {
      problems.add(at(childPath) + "missing");
    }
    return inherited;
  }

  private Optional<Object> value(
      JsonNode node, String name, Type type, Optional<Object> inherited, String path) {
    if (type instanceof ParameterizedType generic) {
      return generic(node, name, generic, inherited, path);
    }
    if (type instanceof Class<?> raw) {
      return raw.isRecord() && raw != Scheme.class
          ? readAs(node, raw.asSubclass(Record.class), inherited, path)
          : plain(node, name, raw, path);
    }
    throw unsupported(type, path);
  }

  private Optional<Object> generic(
      JsonNode node, String name, ParameterizedType type, Optional<Object> inherited, String path) {
    var arguments = type.getActualTypeArguments();
    if (type.getRawType() == List.class) {
      return list(node, name, arguments[0], path);
    }
    if (type.getRawType() == Map.class) {
      return map(node, name, arguments[1], inherited, path);
    }
    if (type.getRawType() == Optional.class) {
      Optional<Object> present =
          inherited.flatMap(found -> ((Optional<?>) found).map(value -> value));
      return value(node, name, arguments[0], present, path).map(Optional::of);
    }
    throw unsupported(type, path);
  }

  private Optional<Object> list(JsonNode node, String name, Type element, String path) {
    if (!node.isArray()) {
      problems.add(at(path) + "found " + describe(node, path) + ", expected a list");
      return Optional.empty();
    }
    var list = new ArrayList<Object>();
    int index = 0;
    for (var child : node) {
      value(child, name, element, Optional.empty(), path + "[" + index++ + "]")
          .ifPresent(list::add);
    }
    return Optional.of(List.copyOf(list));
  }

  private Optional<Object> map(
      JsonNode node, String name, Type type, Optional<Object> inherited, String path) {
    if (!node.isObject()) {
      problems.add(at(path) + "found " + describe(node, path) + ", expected names and values");
      return Optional.empty();
    }
    var map = new LinkedHashMap<Object, Object>();
    if (inherited.orElse(Map.of()) instanceof Map<?, ?> defaults) {
      map.putAll(defaults);
    }
    for (var entry : node.properties()) {
      var entryPath = join(path, entry.getKey());
      if (!entry.getValue().isNull()) {
        var present = Optional.ofNullable(map.get(entry.getKey())).or(() -> newEntry(type));
        value(entry.getValue(), name, type, present, entryPath)
            .ifPresent(value -> map.put(entry.getKey(), value));
      } else if (map.remove(entry.getKey()) == null) {
        problems.add(at(entryPath) + "found null, which removes a default, but there is none");
      }
    }
    return Optional.of(Collections.unmodifiableMap(map));
  }

  /**
   * Returns the defaults of an entry that a file adds: the constant {@code DEFAULT} of its type.
   */
  private static Optional<Object> newEntry(Type type) {
    if (!(type instanceof Class<?> raw) || !raw.isRecord()) {
      return Optional.empty();
    }
    try {
      return Optional.of(raw.getField("DEFAULT").get(null));
    } catch (NoSuchFieldException none) {
      return Optional.empty();
    } catch (IllegalAccessException bug) {
      throw new IllegalStateException(type + " is not a public record", bug);
    }
  }

  private Optional<Object> plain(JsonNode node, String name, Class<?> type, String path) {
    if (node.isObject() || node.isArray()) {
      problems.add(at(path) + "found " + describe(node, path) + ", expected one value");
      return Optional.empty();
    }
    var text = node.asString();
    try {
      return Optional.of(parse(node, text, name, type, path));
    } catch (IllegalArgumentException invalid) {
      problems.add(at(path) + Failures.describe(invalid));
      return Optional.empty();
    }
  }

  /** Parses a single value; an exception has a message for the user. */
  private static Object parse(JsonNode node, String text, String name, Class<?> type, String path) {
    if (type == Duration.class) {
      return TimeSpan.parse(text);
    }
    if (type == long.class || type == Long.class) {
      return name.contains("Bytes") ? ByteSize.parse(text).bytes() : number(text);
    }
    if (type == int.class || type == Integer.class) {
      long number = number(text);
      return expect(text, "a smaller number", number == (int) number, _ -> (int) number);
    }
    if (type == double.class || type == Double.class) {
      return expect(text, "a number", node.isNumber(), _ -> node.asDouble());
    }
    if (type == boolean.class) {
      return expect(text, "true or false", node.isBoolean(), _ -> node.asBoolean());
    }
    if (type == String.class) {
      return text;
    }
    if (type == Path.class) {
      return expect(text, "a path", !text.isEmpty(), Path::of);
    }
    if (type == InetSocketAddress.class) {
      var address = HostPort.parse(text);
      return expect(text, "HOST:PORT", address.isPresent(), _ -> address.get());
    }
    if (type == Scheme.class) {
      return scheme(text);
    }
    if (type.isEnum()) {
      var found =
          Arrays.stream(type.getEnumConstants())
              .filter(constant -> key(constant.toString()).equals(text.toLowerCase(Locale.ROOT)))
              .findFirst();
      var names = Arrays.stream(type.getEnumConstants()).map(one -> key(one.toString()));
      return expect(
          text, names.collect(Collectors.joining(" or ")), found.isPresent(), _ -> found.get());
    }
    throw unsupported(type, path);
  }

  private static Object expect(
      String text, String expected, boolean isValid, Function<String, Object> value) {
    if (!isValid) {
      throw new IllegalArgumentException("found '" + text + "', expected " + expected);
    }
    return value.apply(text);
  }

  private <R extends Record> Optional<Object> readAs(
      JsonNode node, Class<R> type, Optional<Object> inherited, String path) {
    return read(node, type, inherited.map(type::cast), path).map(Object.class::cast);
  }

  private <R extends Record> Optional<R> construct(
      Class<R> type, RecordComponent[] components, Object[] values, String path) {
    try {
      var constructor =
          type.getDeclaredConstructor(
              Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new));
      return Optional.of(constructor.newInstance(values));
    } catch (InvocationTargetException refused) {
      problems.add(at(path) + Failures.describe(refused.getCause()));
      return Optional.empty();
    } catch (ReflectiveOperationException bug) {
      throw new IllegalStateException(type + " is not a public record", bug);
    }
  }

  private static Object get(RecordComponent component, Record record) {
    try {
      return component.getAccessor().invoke(record);
    } catch (ReflectiveOperationException bug) {
      throw new IllegalStateException(component + " cannot be read", bug);
    }
  }

  private static long number(String text) {
    try {
      return Long.parseLong(text.replace("_", ""));
    } catch (NumberFormatException invalid) {
      throw new IllegalArgumentException("found '" + text + "', expected a whole number", invalid);
    }
  }

  private static Scheme scheme(String text) {
    try {
      return Scheme.parse(text);
    } catch (IllegalArgumentException invalid) {
      throw new IllegalArgumentException(
          "found '%s', expected a scheme such as RS(6,2), with k + m <= %s"
              .formatted(text, Scheme.MAX_SHARDS),
          invalid);
    }
  }

  private static IllegalStateException unsupported(Type type, String path) {
    return new IllegalStateException(path + ": type " + type + " is not supported");
  }

  /** Returns the key of a component or constant: {@code idle-timeout} of {@code idleTimeout}. */
  static String key(String name) {
    if (name.equals(name.toUpperCase(Locale.ROOT))) {
      return name.replace('_', '-').toLowerCase(Locale.ROOT);
    }
    return Pattern.compile("([a-z0-9])([A-Z])")
        .matcher(name)
        .replaceAll("$1-$2")
        .toLowerCase(Locale.ROOT);
  }

  /** Returns the keys that the file may have for a record. */
  static Set<String> keys(Class<? extends Record> type) {
    return Arrays.stream(type.getRecordComponents())
        .filter(ConfigReader::isKey)
        .map(component -> key(component.getName()))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static boolean isKey(RecordComponent component) {
    return !component.getName().equals("internal");
  }

  private static String join(String path, String key) {
    // Without a space after its colon, a key includes its value, which may be secret.
    var shown = Pattern.compile("(?s)([:= ]).+").matcher(key).replaceFirst("$1...");
    return path.isEmpty() ? shown : path + "." + shown;
  }

  private static String at(String path) {
    return path.isEmpty() ? "" : path + ": ";
  }

  private static String describe(JsonNode node, String path) {
    if (node.isValueNode() && (path.equals("declare") || path.startsWith("declare.users"))) {
      return "one value"; // It may be a misplaced secret.
    }

    return node.isObject() ? "keys" : node.isArray() ? "a list" : "'" + node.asString() + "'";
  }
}
