package ninebark.gateway;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import ninebark.gateway.http.ClientConnectionException;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.http.RequestBudget;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.record.AccessRecord;
import ninebark.gateway.record.RequestFailures;
import ninebark.gateway.s3.S3Response;
import ninebark.storagenode.trace.Trace;
import org.slf4j.MDC;

/**
 * The response to an operation that may take long. If it does, the response starts with 200 and
 * white space keeps the connection alive. An error is then reported in the body, as S3 does.
 *
 * @param delay time after which the response starts
 */
record SlowOperationResponse(Responses responses, RequestFailures failures, Duration delay) {

  /** Runs an operation and sends its result. */
  void serve(Exchange exchange, AccessRecord accessRecord, Callable<S3Response> operation)
      throws IOException {
    var context = MDC.getCopyOfContextMap();
    var task =
        new FutureTask<>(() -> {
          if (context != null) {
            MDC.setContextMap(context);
          }
          return operation.call();
        });
    var budget = RequestBudget.current();
    Thread.ofVirtual().start(Trace.carry(() -> budget.run(task)));
    long timeout = delay.toMillis();
    try {
      responses.send(exchange, accessRecord, task.get(timeout, TimeUnit.MILLISECONDS));
      return;
    } catch (TimeoutException slow) {
      // The operation takes long: start the response.
    } catch (ExecutionException failed) {
      throw unwrap(failed);
    } catch (InterruptedException interrupted) {
      throw stopped(interrupted);
    }
    var out =
        exchange.stream(
            responses.head(
                accessRecord,
                200,
                Headers.builder().add("content-type", "application/xml").build()),
            OptionalLong.empty());
    try {
      write(out, XmlWriter.PROLOG.getBytes(StandardCharsets.US_ASCII));
      while (true) {
        try {
          var response = task.get(timeout, TimeUnit.MILLISECONDS);
          if (response.body() instanceof S3Response.Body.Buffered(var bytes)) {
            write(out, withoutProlog(bytes));
          }
          break;
        } catch (TimeoutException slow) {
          write(out, new byte[] {' '});
        }
      }
    } catch (ExecutionException failed) {
      write(
          out,
          withoutProlog(
              responses.errorDocument(
                  accessRecord, recordFailure(accessRecord, failed.getCause()))));
    } catch (InterruptedException interrupted) {
      throw stopped(interrupted);
    }
    out.finish();
  }

  private static void write(Exchange.ResponseWriter out, byte[] bytes)
      throws ClientConnectionException {
    out.write(ByteBuffer.wrap(bytes));
  }

  private static byte[] withoutProlog(byte[] document) {
    int prolog = XmlWriter.PROLOG.length();
    return Arrays.copyOfRange(document, prolog, document.length);
  }

  private S3Exception recordFailure(AccessRecord accessRecord, Throwable cause) {
    S3Exception error;
    if (cause instanceof S3Exception refused) {
      error = refused;
    } else {
      error = ErrorMapping.error(cause, accessRecord);
      if (error.error().isFaultOfStore()) {
        failures.record(accessRecord.status, Optional.of(cause));
      }
    }
    // The status is 200, so logs show the failure only by this.
    accessRecord.errorCode = error.error().code();
    return error;
  }

  private static IOException unwrap(ExecutionException failed) {
    return switch (failed.getCause()) {
      case IOException failure -> failure;
      case RuntimeException other -> throw other;
      case Error unexpected -> throw unexpected;
      default -> new IOException(failed.getCause());
    };
  }

  private static IOException stopped(InterruptedException interrupted) {
    Thread.currentThread().interrupt();
    return new IOException("the server is stopping", interrupted);
  }
}
