package ninebark.metadata.rows;

import java.io.OutputStream;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.dataformat.cbor.CBORFactory;

/** Creates CBOR generators and parsers, and checks the tokens that a format expects. */
final class Cbor {
  private static final CBORFactory FACTORY = new CBORFactory();

  private Cbor() {}

  static JsonGenerator write(OutputStream out) {
    return FACTORY.createGenerator(ObjectWriteContext.empty(), out);
  }

  static JsonParser read(byte[] bytes, int offset, int length) {
    return FACTORY.createParser(ObjectReadContext.empty(), bytes, offset, length);
  }

  static void expect(JsonParser parser, JsonToken token) {
    if (parser.currentToken() != token) {
      throw DamagedRowException.malformed(
          "CBOR: expected " + token + ", found " + parser.currentToken());
    }
  }

  static void expectNext(JsonParser parser, JsonToken token) {
    parser.nextToken();
    expect(parser, token);
  }

  static long nextLong(JsonParser parser) {
    expectNext(parser, JsonToken.VALUE_NUMBER_INT);
    return parser.getLongValue();
  }

  static int nextInt(JsonParser parser) {
    expectNext(parser, JsonToken.VALUE_NUMBER_INT);
    return parser.getIntValue();
  }

  static String nextString(JsonParser parser) {
    expectNext(parser, JsonToken.VALUE_STRING);
    return parser.getString();
  }

  static boolean nextBoolean(JsonParser parser) {
    var token = parser.nextToken();
    if (token != JsonToken.VALUE_TRUE && token != JsonToken.VALUE_FALSE) {
      throw DamagedRowException.malformed("CBOR: expected true or false, found " + token);
    }
    return token == JsonToken.VALUE_TRUE;
  }

  /** Reports a field that this version never writes. Ignoring it could drop an object lock. */
  static DamagedRowException unknown(String what, String field) {
    return DamagedRowException.malformed("unknown field '" + field + "' in " + what);
  }

  static DamagedRowException missing(String what) {
    return DamagedRowException.malformed("missing field in " + what);
  }
}
