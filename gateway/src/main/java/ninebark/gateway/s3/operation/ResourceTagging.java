package ninebark.gateway.s3.operation;

import static ninebark.gateway.http.xml.XmlShape.elements;
import static ninebark.gateway.http.xml.XmlShape.required;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.http.xml.XmlShape;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.document.TagSet;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.RequestDocument;
import ninebark.gateway.s3.parameter.ObjectTags;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.Reply;
import ninebark.metadata.Tag;

/**
 * Reads and changes single tags of a bucket, in the API of S3 Control. They are the tags of
 * PutBucketTagging.
 */
record ResourceTagging(Backend backend) {
  private static final String NAMESPACE = "http://awss3control.amazonaws.com/doc/2018-08-20/";

  /** A change is retried if another request changes the bucket meanwhile. */
  private static final int MAX_ATTEMPTS = 20;

  private static final XmlShape TAGS = elements(required("Tags", TagSet.TAGS));

  /** GET /v20180820/tags/ARN. */
  S3Response list(S3Request request) throws IOException {
    checkAccount(request);
    var xml = XmlWriter.document("ListTagsForResourceResult", NAMESPACE, 512).open("Tags");
    for (var tag : tags(request.bucket())) {
      xml.open("Tag").text("Key", tag.key()).text("Value", tag.value()).close("Tag");
    }
    return S3Response.xml(xml.close("Tags").close("ListTagsForResourceResult"));
  }

  /** POST /v20180820/tags/ARN. Adds tags, or replaces those with the same keys. */
  S3Response tag(S3Request request) throws IOException {
    checkAccount(request);
    var document = RequestDocument.required(request, backend).expect("TagResourceRequest");
    TAGS.check(document);
    var added = TagSet.of(document.all("Tags").getFirst()).tags();
    change(request, added, tags -> added.forEach(tag -> tags.put(tag.key(), tag.value())));
    return S3Response.noContent();
  }

  /** DELETE /v20180820/tags/ARN?tagKeys=KEY&amp;tagKeys=KEY. */
  S3Response untag(S3Request request) throws IOException {
    checkAccount(request);
    var removed =
        request.query().all().stream()
            .filter(parameter -> parameter.name().equals("tagKeys"))
            .map(QueryParameters.Parameter::value)
            .distinct()
            .toList();
    change(
        request,
        removed.stream().map(key -> new Tag(key, "")).toList(),
        tags -> removed.forEach(tags::remove));
    return S3Response.noContent();
  }

  /** Requires the number of the caller's account or of the bucket's owner. */
  private static void checkAccount(S3Request request) {
    var named = request.headers().first(S3Operation.ACCOUNT_HEADER).orElse("");
    if (!named.equals(request.principal().account().number())
        && !request.bucket().owner().isNamed(named)) {
      throw S3Error.ACCESS_DENIED.because(
          "The bucket does not belong to the account " + named + ".");
    }
  }

  private List<Tag> tags(Bucket bucket) throws IOException {
    return backend.documents().find(bucket, TagSet.KIND).map(TagSet::tags).orElse(List.of());
  }

  /**
   * Changes the tags.
   *
   * @param named the tags that policies test
   */
  private void change(S3Request request, List<Tag> named, Consumer<Map<String, String>> change)
      throws IOException {
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      var bucket = new BucketSettings(backend).current(request);
      // The right to change the tags may depend on them.
      backend.authorizer().authorizeUnder(bucket, ObjectTags.withTags(request, named));
      var tags = new LinkedHashMap<String, String>();
      tags(bucket).forEach(tag -> tags.put(tag.key(), tag.value()));
      change.accept(tags);
      switch (backend.submit(replacement(bucket, tags))) {
        case Reply.ReplaceDocument.Replaced() -> {
          return;
        }
        case Reply.ReplaceDocument.BucketChanged() -> {}
        case Reply.ReplaceDocument.TooManyDocuments(int limit) ->
            throw BucketSettings.tooManyDocuments(limit);
      }
    }
    throw S3Error.OPERATION_ABORTED.exception();
  }

  private static Command.ReplaceDocument replacement(Bucket bucket, Map<String, String> tags) {
    var changed = new ArrayList<Tag>();
    tags.forEach((key, value) -> changed.add(new Tag(key, value)));
    return new Command.ReplaceDocument(
        bucket.id(),
        bucket.epoch(),
        TagSet.KIND.name(),
        Optional.of(TagSet.checked(changed).text()).filter(_ -> !changed.isEmpty()));
  }
}
