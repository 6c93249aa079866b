package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.protocol.digest.Checksums;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.BodyWriter;
import ninebark.gateway.s3.backend.ClientDigests;
import ninebark.gateway.s3.backend.QuotaCheck;
import ninebark.gateway.s3.parameter.ObjectEncryption;
import ninebark.gateway.s3.parameter.RequestedUpload;
import ninebark.metadata.Checksum;
import ninebark.metadata.Checksum.Algorithm;
import ninebark.metadata.Command;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.Upload;
import ninebark.metadata.rows.RecoveryRecordFormat;
import ninebark.storagenode.RecoveryRecord;
import ninebark.storagenode.text.Texts;

/** PUT /bucket/key?partNumber=N&amp;uploadId=U. */
record UploadPart(Backend backend) implements Operation {
  @Override
  public S3Response handle(S3Request request) throws IOException {
    int number = RequestedUpload.partNumber(request);
    var clientDigests = ClientDigests.of(request.headers(), request.payload());
    backend.bodies().checkLength(request.payload());
    backend.bodies().checkLoad(request.payload());
    var upload = RequestedUpload.find(request, backend);
    QuotaCheck.checkEarly(
        backend,
        request.bucket(),
        request.key(),
        Optional.of(new Query.PartOfUpload(upload.id(), number)),
        request.payload().decodedLength());
    var encryption = ObjectEncryption.ofPart(request, backend, upload.headers());
    var stored =
        encryption
            .apply(backend)
            .bodies()
            .storeBody(
                request.payload(),
                withUploadAlgorithm(clientDigests, upload),
                upload.ownerOfPart(request.bucket().id(), number),
                upload.storageClass(),
                body -> recoveryRecord(request, upload, encryption, number, body));
    var _ = commit(request, backend, upload, encryption, number, stored);
    var response = S3Response.etag(encryption.etag(stored.digests()));
    encryption.addTo(response);
    response.add(Checksums.header(stored.checksum().algorithm()), stored.checksum().value());
    return S3Response.of(200, response.build());
  }

  /**
   * Adds the upload's checksum algorithm, which is computed even if the client sends no checksum.
   */
  private static ClientDigests withUploadAlgorithm(ClientDigests clientDigests, Upload upload) {
    if (upload.checksum().isEmpty()) {
      return clientDigests;
    }
    var uploadAlgorithm = upload.checksum().get().algorithm();
    if (clientDigests.algorithm().isPresent()
        && clientDigests.algorithm().get() != uploadAlgorithm) {
      throw S3Error.INVALID_REQUEST.because(
          ("Checksum Type mismatch occurred, expected checksum Type: %s, actual"
                  + " checksum Type: %s")
              .formatted(
                  Texts.lowerCase(uploadAlgorithm.name()),
                  Texts.lowerCase(clientDigests.algorithm().get().name())));
    }
    return clientDigests.algorithm().isPresent()
        ? clientDigests
        : new ClientDigests(
            clientDigests.md5(), Optional.of(uploadAlgorithm), Optional.empty(), false);
  }

  /**
   * Returns the checksums to store. An upload without an algorithm becomes an object with S3's
   * default checksum, so its parts store that in addition to the client's.
   */
  private static List<Checksum> checksums(Upload upload, BodyWriter.Stored stored) {
    var checksums = new ArrayList<Checksum>();
    checksums.add(stored.checksum());
    if (upload.checksum().isEmpty() && stored.checksum().algorithm() != Algorithm.CRC64NVME) {
      stored.digests().checksum(Algorithm.CRC64NVME).ifPresent(checksums::add);
    }
    return checksums;
  }

  private static Command.PutPart command(
      S3Request request,
      Upload upload,
      ObjectEncryption encryption,
      int number,
      BodyWriter.Stored stored) {
    return new Command.PutPart(
        request.bucket().id(),
        request.key(),
        upload.id(),
        number,
        encryption.etag(stored.digests()),
        stored.length(),
        checksums(upload, stored),
        stored.content());
  }

  /**
   * Returns the recovery record of a part. It describes the upload, too, because the upload itself
   * has no stripes.
   */
  static RecoveryRecord recoveryRecord(
      S3Request request,
      Upload upload,
      ObjectEncryption encryption,
      int number,
      BodyWriter.Stored body) {
    return RecoveryRecordFormat.encode(
        request.bucket(),
        new Command.CreateUpload(
            request.bucket().id(),
            request.key(),
            upload.id(),
            upload.contentId(),
            upload.storageClass(),
            upload.owner(),
            upload.headers(),
            upload.checksum(),
            upload.tags(),
            upload.grants(),
            upload.lock()),
        command(request, upload, encryption, number, body));
  }

  /** Commits a stored part, and returns its time of modification. */
  static Instant commit(
      S3Request request,
      Backend backend,
      Upload upload,
      ObjectEncryption encryption,
      int number,
      BodyWriter.Stored stored)
      throws IOException {
    var command = command(request, upload, encryption, number, stored);
    return switch (backend.bodies().commit(command, stored, Reply.PutPart.Stored.class)) {
      case Reply.PutPart.Stored(var lastModified) -> lastModified;
      case Reply.PutPart.NoSuchUpload() -> throw RequestedUpload.noSuchUpload(upload.id().value());
      case Reply.PutPart.NoSuchBucket() -> throw request.noSuchBucket();
      case Reply.PutPart.BelowGcWatermark() -> throw BodyWriter.committedTooLate();
      case Reply.QuotaExceeded(var excess) -> throw QuotaCheck.exceeded(excess);
    };
  }
}
