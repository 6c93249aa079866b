package ninebark.gateway;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import ninebark.gateway.http.ClientConnectionException;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.http.HttpService;
import ninebark.gateway.http.Rejection;
import ninebark.gateway.http.ResponseHead;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.request.Address;
import ninebark.gateway.protocol.request.RequestIds;
import ninebark.gateway.protocol.request.RequestMemory;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.record.AccessRecord;
import ninebark.gateway.record.RunningReads;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.ContentReader;
import ninebark.metadata.Bucket;
import ninebark.metadata.Content;
import ninebark.metadata.Query;
import ninebark.storagenode.ClientId;
import ninebark.storagenode.Extent;

/** Sends responses and errors in the form that S3's clients expect. Threads: safe. */
record Responses(
    RequestAuthorizer authorizer,
    RunningReads runningReads,
    LongResponses longResponses,
    DownloadQueue downloads) {
  private static final int RETRY_AFTER_SECONDS = 1;

  /** The operations with which clients find out the region of a bucket. */
  private static final Set<S3Operation> WITH_REGION =
      Set.of(S3Operation.HEAD_BUCKET, S3Operation.LIST_OBJECTS, S3Operation.LIST_OBJECTS_V2);

  /** Responses longer than this reserve memory before they start. */
  private static final int RESERVED_RESPONSE_BYTES = 16 * 1024;

  ResponseHead head(AccessRecord accessRecord, int status, Headers headers) {
    accessRecord.status = status;
    accessRecord.responseHeaders = headers;
    var common =
        Headers.builder()
            .add("x-amz-id-2", RequestIds.extended(accessRecord.requestId))
            .add("x-amz-request-id", accessRecord.requestId);
    region(accessRecord, status).ifPresent(region -> common.add("x-amz-bucket-region", region));
    return new ResponseHead(status, common.build().and(accessRecord.corsHeaders).and(headers));
  }

  void send(Exchange exchange, AccessRecord accessRecord, S3Response response) throws IOException {
    runningReads.send(
        exchange,
        response.body() instanceof S3Response.Body.Streamed streamed
            ? streamed.stored()
            : Optional.empty());
    switch (response.body()) {
      case S3Response.Body.Empty() ->
          exchange.respond(head(accessRecord, response.status(), response.headers()), new byte[0]);
      case S3Response.Body.Buffered(var bytes) -> {
        accessRecord.responseLength = bytes.length;
        if (bytes.length > RESERVED_RESPONSE_BYTES) {
          RequestMemory.reserve(exchange, bytes.length);
        }
        exchange.respond(head(accessRecord, response.status(), response.headers()), bytes);
      }
      case S3Response.Body.Live(var writer, var onEnd) -> {
        try {
          var out =
              exchange.stream(
                  head(accessRecord, response.status(), response.headers()), OptionalLong.empty());
          writer.write(bytes -> out.write(ByteBuffer.wrap(bytes)));
          out.finish();
        } finally {
          onEnd.run();
        }
      }
      case S3Response.Body.Streamed streamed ->
          asClient(
              accessRecord.principal.client(),
              () -> {
                stream(exchange, accessRecord, response, streamed);
                return response;
              });
    }
  }

  private void stream(
      Exchange exchange,
      AccessRecord accessRecord,
      S3Response response,
      S3Response.Body.Streamed streamed)
      throws IOException {
    streamed
        .stored()
        .ifPresent(content ->
            RequestMemory.reserve(exchange, ContentReader.extentBytes(content, streamed.length())));
    accessRecord.responseLength = streamed.length();
    // The first piece is read before the response head is sent: a read failure can still become an
    // error response.
    var place = downloads.enter(accessRecord.principal.client(), exchange::hasClientLeft);
    var stream =
        new ResponseStream(
            exchange,
            () -> {
              place.leave();
              return head(accessRecord, response.status(), response.headers());
            },
            streamed.length(),
            streamed.content());
    try {
      if (streamed.length() < LongResponses.MIN_BYTES) {
        stream.send();
      } else {
        longResponses.send(stream::send);
      }
    } catch (ClientConnectionException ofClient) {
      throw ofClient;
    } catch (IOException failure) {
      if (exchange.isResponded()
          && streamed.stored().isPresent()
          && isErased(streamed.stored().get())) {
        // The download has outlasted its object. It ends, but the store has not failed.
        throw S3Error.NO_SUCH_KEY.exception();
      }
      throw failure;
    } finally {
      place.leave();
    }
  }

  /** Returns true if garbage collection has removed content. */
  private boolean isErased(Content content) throws IOException {
    var index = authorizer.index();
    return switch (content) {
      case Content.Inline _ -> false;
      case Content.Striped(var extents) -> {
        var stripes = extents.stream().map(Extent::stripe).distinct().toList();
        yield index.query(new Query.FindKnownStripes(stripes)).size() < stripes.size();
      }
      case Content.Parts parts -> index.query(new Query.ReadSlice(parts, 0, 1, 1)).isEmpty();
    };
  }

  static <R> R asClient(ClientId client, ScopedValue.CallableOp<R, IOException> work)
      throws IOException {
    return ScopedValue.where(ClientId.CURRENT, client).call(work);
  }

  void sendError(Exchange exchange, AccessRecord accessRecord, S3Exception error) {
    accessRecord.setError(error.error());
    if (exchange.isResponded()) {
      // The response has started. Closing the connection is the only way to report the failure.
      accessRecord.status = 0;
      exchange.abort();
      return;
    }
    if (error.error() == S3Error.NOT_MODIFIED) {
      accessRecord.errorCode = "";
    }
    var headers = Headers.builder();
    boolean bodiless = error.error() == S3Error.NOT_MODIFIED;
    if (!bodiless) {
      headers.add("content-type", "application/xml");
    }
    if (error.error().status() == 503
        && error.headers().stream().noneMatch(extra -> extra.name().equals("retry-after"))) {
      headers.add("retry-after", Integer.toString(RETRY_AFTER_SECONDS));
    }
    for (var extra : error.headers()) {
      headers.add(extra.name(), extra.value());
    }

    exchange.respond(
        head(accessRecord, error.error().status(), headers.build()),
        bodiless ? new byte[0] : errorDocument(accessRecord, error));
  }

  /** Returns the region of the bucket if S3 names it, which it also does for refused requests. */
  private Optional<String> region(AccessRecord accessRecord, int status) {
    if (accessRecord.operation.filter(WITH_REGION::contains).isEmpty()) {
      return Optional.empty();
    }
    if (accessRecord.existingBucket.isPresent() || (status != 400 && status != 403)) {
      return accessRecord.existingBucket.map(Bucket::region);
    }
    try {
      var address = new Address(Optional.of(accessRecord.bucket), Optional.empty());
      return authorizer.lookUpBucket(address).map(Bucket::region);
    } catch (IOException unavailable) {
      return Optional.empty();
    }
  }

  byte[] errorDocument(AccessRecord accessRecord, S3Exception error) {
    return errorDocument(accessRecord.requestId, accessRecord.resource(), error);
  }

  private byte[] errorDocument(String requestId, String resource, S3Exception error) {
    var xml = XmlWriter.plain(512).open("Error");
    xml.text("Code", error.error().code()).text("Message", error.message());
    for (var extra : error.elements()) {
      xml.text(extra.name(), extra.value());
    }
    return xml.text("Resource", resource)
        .text("RequestId", requestId)
        .text("HostId", RequestIds.extended(requestId))
        .close("Error")
        .bytes();
  }

  void sendClientFailure(
      Exchange exchange, AccessRecord accessRecord, ClientConnectionException failure) {
    switch (failure.kind()) {
      case DISCONNECTED -> {
        accessRecord.errorCode = "ClientGone";
        exchange.abort();
      }
      case TRUNCATED -> sendError(exchange, accessRecord, S3Error.INCOMPLETE_BODY.exception());
      case STALLED -> sendError(exchange, accessRecord, S3Error.REQUEST_TIMEOUT.exception());
      case MALFORMED ->
          sendError(exchange, accessRecord, S3Error.BAD_REQUEST.because(failure.getMessage()));
    }
  }

  HttpService.FullResponse reject(Rejection rejection, String message) {
    var error =
        switch (rejection) {
          case MALFORMED -> S3Error.BAD_REQUEST;
          case HEAD_TOO_LARGE -> S3Error.REQUEST_HEADER_SECTION_TOO_LARGE;
          case HEAD_TOO_SLOW -> S3Error.REQUEST_TIMEOUT;
          case TOO_MANY_CONNECTIONS -> S3Error.SLOW_DOWN;
        };
    var accessRecord = new AccessRecord();
    accessRecord.errorCode = error.code();
    var headers = Headers.builder().add("content-type", "application/xml");
    if (error == S3Error.SLOW_DOWN) {
      headers.add("retry-after", Integer.toString(RETRY_AFTER_SECONDS));
    }
    var head = head(accessRecord, error.status(), headers.build());
    return new HttpService.FullResponse(
        head, errorDocument(accessRecord.requestId, "/", error.because(message)));
  }
}
