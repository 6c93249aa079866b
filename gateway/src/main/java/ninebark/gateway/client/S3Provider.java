package ninebark.gateway.client;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ProtocolException;
import java.net.URI;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import ninebark.gateway.client.S3Client.RequestRefusedException;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.digest.JdkDigests;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.provider.Provider;
import ninebark.storagenode.provider.ProviderAccess;
import ninebark.storagenode.provider.ReadRefusedException;
import ninebark.storagenode.text.Texts;

/** A provider that speaks S3. Each response has a limit of size and time. */
public final class S3Provider implements Provider {
  private static final int ATTEMPTS = 3;

  /** Enough for a full pack at 1 Mbit/s. */
  private static final Duration WRITE_TIMEOUT = Duration.ofMinutes(10);

  /** Long, because planted names must only delay a restore. */
  private static final Duration LIST_TIMEOUT = Duration.ofDays(1);

  /**
   * Error codes for an object in an offline class, or with a key of SSE-C or KMS. A refused access
   * key is no damage.
   */
  private static final Pattern UNREADABLE =
      Pattern.compile(
          "InvalidObjectState|InvalidRequest|KMS\\.(Disabled|NotFound|KMSInvalidState)Exception");

  /** Characters that XML forbids, as references or as they are. */
  private static final Pattern FORBIDDEN_IN_XML =
      Pattern.compile("&#(?:x0*(?:1?[0-9A-Fa-f]|[Ff]{3}[EFef])|0*(?:[12]?[0-9]|3[01]|6553[45]));");

  private static final int MAX_NAME_CHARACTERS = 128;

  /**
   * Asks for a tenth of the usual entries. MinIO lets the writer of a version choose its ETag, so
   * an entry can have 40 KB, and a usual page can exceed the limit for responses.
   */
  private static final String SHORT_PAGE = "&max-keys=100";

  /** The elements of a listing that have a name. */
  private static final List<String> ENTRY_KINDS = List.of("Contents", "Version", "DeleteMarker");

  /**
   * Codes with which providers that lack a feature respond, if they use the status 400 for that.
   */
  private static final Pattern UNSUPPORTED =
      Pattern.compile(
          "InvalidRequest|InvalidArgument|NotImplemented|Unsupported\\w*|\\w*NotSupported");

  /** The error codes for a version without a lock. The second is that of Ceph. */
  private static final Set<String> NO_LOCK =
      Set.of("NoSuchObjectLockConfiguration", "ObjectLockConfigurationNotFoundError");

  private static final Pattern EXTREME_YEAR = Pattern.compile("[+-]|[0-9]{5}");
  private static final Instant FIRST_EXTREME_DATE = Instant.parse("+10000-01-01T00:00:00Z");

  /** Cheap classes charge smaller objects as if they had this size. */
  private static final int MIN_CHARGED_BYTES = 128 << 10;

  private final Optional<String> storageClass;
  private final String url;
  private final StoreAddress address;
  private final S3Client client;
  private final S3Client writing;

  /** Stays true: a bucket never loses versioning, but a request for the setting may be refused. */
  private volatile boolean isVersioned;

  private volatile boolean requiresAllVersions;

  /** True once a page of a listing has been too large. */
  private volatile boolean needsShortPages;

  private volatile boolean isMinio;

  private interface Call<T> {
    T run() throws IOException, InterruptedException;
  }

  public S3Provider(ProviderAccess access) throws IOException {
    this(access, Connector.TIMEOUT, Optional.empty());
  }

  /**
   * @param timeout of one attempt to read
   * @param storageClass for large objects; empty for the provider's default
   */
  public S3Provider(ProviderAccess access, Duration timeout, Optional<String> storageClass)
      throws IOException {
    this.storageClass = storageClass;
    url = access.url();
    address = StoreAddress.parse("address", URI.create(access.url()));
    if (!address.hasBucket()) {
      throw new IOException(access + ": found no bucket, expected https://HOST/BUCKET[/FOLDER]");
    }
    var key = new ClientKey(access.accessKeyId(), access.secret(), Optional.empty());
    client = new S3Client(address.endpoint(), key, Optional.empty(), ATTEMPTS, timeout);
    writing = client.withTimeout(WRITE_TIMEOUT);
  }

  private <T> T call(Call<T> request) throws IOException {
    try {
      return request.run();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for " + address.endpoint());
    } catch (S3Exception | NumberFormatException | DateTimeException malformed) {
      throw new IOException(address.endpoint() + ": sent an invalid document", malformed);
    }
  }

  /** Returns nothing if the provider responds with one of these statuses. */
  private <T> Optional<T> callUnless(Set<Integer> statuses, Call<T> request) throws IOException {
    try {
      return Optional.of(call(request));
    } catch (RequestRefusedException refused) {
      if (statuses.contains(refused.status())) {
        return Optional.empty();
      }
      throw refused;
    }
  }

  private String bucket() {
    return "/" + address.bucket();
  }

  private String target(String name, Optional<String> version) {
    return S3Client.path(address.bucket(), address.folder() + name)
        + version.map(id -> "?versionId=" + PercentCoding.encode(id)).orElse("");
  }

  @Override
  public String address() {
    return url;
  }

  @Override
  public void createBucket() throws IOException {
    var probe =
        bucket()
            + "?list-type=2&encoding-type=url&max-keys=1&prefix="
            + PercentCoding.encode(address.folder());
    var found =
        callUnless(
            Set.of(404), () -> client.send("GET", probe, Headers.EMPTY, BodyHandlers.discarding()));
    var response =
        found.isPresent()
            ? found.get()
            : call(() -> client.send("PUT", bucket(), Headers.EMPTY, BodyHandlers.discarding()));
    isMinio = response.header("server").filter(name -> name.startsWith("MinIO")).isPresent();
  }

  @Override
  public boolean isMinio() {
    return isMinio;
  }

  @Override
  public boolean hasObjectLock() throws IOException {
    try {
      boolean hasLock = hasSetting("object-lock", "ObjectLockEnabled");
      if (hasLock) {
        isVersioned = true;
      }
      return hasLock;
    } catch (RequestRefusedException refused) {
      // Object Lock needs versioning, so only a bucket without versions certainly lacks it.
      if (hasVersions(true)) {
        throw new IOException(
            "cannot see whether the bucket has Object Lock, which needs the right s3:GetBucketObjectLockConfiguration: "
                + refused.getMessage(),
            refused);
      }
      return false;
    }
  }

  @Override
  public void requireAllVersions() {
    requiresAllVersions = true;
  }

  private boolean hasSetting(String setting, String element) throws IOException {
    return callIfSupported(
            () -> client.document(bucket() + "?" + setting + "=").optional(element).isPresent())
        .orElse(false);
  }

  /** Returns nothing if the provider lacks a feature or a setting. Other refusals are thrown. */
  private <T> Optional<T> callIfSupported(Call<T> request) throws IOException {
    try {
      return Optional.of(call(request));
    } catch (RequestRefusedException refused) {
      boolean isAbsent =
          switch (refused.status()) {
            case 400 -> UNSUPPORTED.matcher(refused.code()).matches();
            case 404 -> !refused.code().equals("NoSuchBucket");
            case 405, 501 -> true;
            default -> false;
          };
      if (isAbsent) {
        return Optional.empty();
      }
      throw refused;
    }
  }

  /**
   * Returns true if listings must ask for versions.
   *
   * @param needsCertainty true to fail if the access key may see neither the setting nor the
   *     versions
   */
  private boolean hasVersions(boolean needsCertainty) throws IOException {
    try {
      if (!isVersioned && hasSetting("versioning", "Status")) {
        isVersioned = true;
      }
      return isVersioned;
    } catch (RequestRefusedException refused) {
      if (refused.status() != 400 && refused.status() != 403) {
        throw refused;
      }
      return listsVersions(needsCertainty);
    }
  }

  /**
   * Tries a listing of versions, because a refused request for the setting shows nothing. Some
   * providers without versioning refuse that request too.
   */
  private boolean listsVersions(boolean needsCertainty) throws IOException {
    try {
      // A provider that ignores the parameter sends a plain listing.
      return callIfSupported(() -> listing(address.folder(), true, "&max-keys=1"))
          .filter(page -> page.all("Contents").isEmpty())
          .isPresent();
    } catch (RequestRefusedException refused) {
      if (!needsCertainty) {
        return false;
      }
      if (!refused.code().equals("AccessDenied")) {
        throw refused;
      }
      throw new IOException(
          "cannot see whether the bucket has hidden versions, which needs the rights s3:GetBucketVersioning and s3:ListBucketVersions: "
              + refused.getMessage(),
          refused);
    }
  }

  @Override
  public void create(String name, List<byte[]> content, Optional<Instant> lockedUntil)
      throws IOException {
    var md5 = JdkDigests.md5();
    content.forEach(md5::update);
    long length = content.stream().mapToLong(piece -> piece.length).sum();
    var digest = md5.digest();
    var headers = Headers.builder().add("content-md5", Base64.getEncoder().encodeToString(digest));
    lockedUntil.ifPresent(until ->
        headers
            .add("x-amz-object-lock-mode", "COMPLIANCE")
            .add("x-amz-object-lock-retain-until-date", text(until)));
    storageClass
        .filter(_ -> length >= MIN_CHARGED_BYTES)
        .ifPresent(chosen -> headers.add("x-amz-storage-class", chosen));
    var plain = headers.build();
    var conditional = plain.and(Headers.builder().add("if-none-match", "*").build());
    try {
      put(name, conditional, content, length);
    } catch (RequestRefusedException refused) {
      if (refused.status() == 501) {
        put(name, plain, content, length);
      } else if (refused.status() != 412 || !Arrays.equals(digest, md5(name, length))) {
        // With the same bytes, only the response to an earlier attempt was lost.
        throw refused;
      }
    }
  }

  private void put(String name, Headers headers, List<byte[]> content, long length)
      throws IOException {
    var _ =
        call(() ->
            writing.send(
                "PUT",
                target(name, Optional.empty()),
                headers,
                () -> BodyPublishers.fromPublisher(BodyPublishers.ofByteArrays(content), length),
                BodyHandlers.discarding()));
  }

  private byte[] md5(String name, long length) throws IOException {
    var md5 = JdkDigests.md5();
    for (long at = 0; at < length; at += MAX_READ_BYTES) {
      md5.update(read(name, at, MAX_READ_BYTES));
    }
    return md5.digest();
  }

  private static String text(Instant time) {
    return time.truncatedTo(ChronoUnit.SECONDS).toString();
  }

  @Override
  public byte[] read(String name, Optional<String> version, long offset, int length)
      throws IOException {
    var range =
        Headers.builder().add("range", "bytes=" + offset + "-" + (offset + length - 1)).build();
    var target = target(name, version);
    byte[] bytes;
    try {
      bytes = call(() -> client.send("GET", target, range, BodyHandlers.ofByteArray()).body());
    } catch (RequestRefusedException refused) {
      if (refused.status() == 404 || refused.status() == 416) {
        throw new DamagedObjectException(name, "is missing or truncated");
      }
      throw UNREADABLE.matcher(refused.code()).matches()
          ? new DamagedObjectException(name, "cannot be read: " + refused.code())
          : new ReadRefusedException(refused.getMessage());
    } catch (IOException failure) {
      // The writer of a version chooses its headers, and so can make the response invalid, for
      // example with a control character. That must not look like a provider that is offline.
      if (isInvalidResponse(failure) || listsVersionsOf(name)) {
        throw new ReadRefusedException(
            "%s: the response is not valid: %s"
                .formatted(name, Texts.withoutControls(Failures.describe(failure))));
      }
      throw failure;
    }
    if (bytes.length > length) {
      throw new ReadRefusedException(
          "%s: found %d bytes, expected at most %d".formatted(name, bytes.length, length));
    }
    return bytes;
  }

  /** Returns true if a response was malformed or too large. */
  private static boolean isInvalidResponse(IOException failure) {
    return failure instanceof ProtocolException || failure.getCause() instanceof ProtocolException;
  }

  /**
   * Returns true if the provider still responds to a listing of a name's versions. A read that has
   * timed out or lost its connection may then have met a planted version.
   */
  private boolean listsVersionsOf(String name) {
    try {
      return isVersioned
          && !Thread.currentThread().isInterrupted()
          && firstName(address.folder() + name, true).isPresent();
    } catch (IOException offline) {
      return false;
    }
  }

  /**
   * A page of a listing.
   *
   * @param next the parameters that continue the listing; empty on the last page
   * @param entryCount also counts delete markers, and names that cannot be those of an archive
   * @param overlap the parameters that continue a listing of versions before the end of this page
   */
  private record Page(
      List<Listed> objects, Optional<String> next, int entryCount, Optional<String> overlap) {
    static final Page NONE = new Page(List.of(), Optional.empty(), 0, Optional.empty());

    boolean isEmptyEnd() {
      return entryCount == 0 && next.isEmpty();
    }
  }

  @Override
  public <T> Optional<T> search(String prefix, String after, Finder<T> finder) throws IOException {
    boolean hasVersions = hasVersions(requiresAllVersions);
    var marker = firstMarker(after, hasVersions);
    // Each page waits for the next one, because the finder may delete the version at its marker.
    var waiting = Page.NONE;
    // The finder's time does not count: locking all packs may take days.
    long waitedNanos = 0;
    while (true) {
      long began = System.nanoTime();
      var from = marker;
      var page = visiblePage(prefix, hasVersions, from);
      if (page.isEmptyEnd() && waiting.overlap.isPresent()) {
        page = overlappingPage(prefix, waiting);
      }
      var objects = hasVersions ? withVerifiedLastName(waiting.objects) : waiting.objects;
      waitedNanos += System.nanoTime() - began;
      var found = examine(objects, finder);
      if (found.isPresent()) {
        return found;
      }
      if (page.next.isEmpty()) {
        return examine(page.objects, finder);
      }
      if (page.next.get().equals(marker) || waitedNanos > LIST_TIMEOUT.toNanos()) {
        throw new IOException(address.endpoint() + ": sends a listing without an end");
      }
      marker = page.next.get();
      waiting = page;
    }
  }

  /**
   * Returns the versions of a page that has a successor. Its last version counts as hidden unless a
   * single response shows that its name has no other. An intruder can move the last entry of a page
   * behind the real version, so that the next page skips that version. A planted version would then
   * look like the only one, and get the extensions of the lock in place of the real one.
   */
  private List<Listed> withVerifiedLastName(List<Listed> objects) throws IOException {
    if (objects.isEmpty() || objects.getLast().isHidden() || isOnlyVersion(objects.getLast())) {
      return objects;
    }
    var last = objects.getLast();
    return Stream.concat(
            objects.stream().limit(objects.size() - 1L),
            Stream.of(new Listed(last.name(), last.length(), last.version(), true)))
        .toList();
  }

  private boolean isOnlyVersion(Listed object) throws IOException {
    var key = address.folder() + object.name();
    return call(() -> {
      var page = listing(key, true, "&max-keys=2");
      Predicate<XmlElement> hasKey =
          entry -> decoder(page).apply(entry.required("Key")).equals(Optional.of(key));
      return page.all("DeleteMarker").stream().noneMatch(hasKey)
          && page.all("Version").stream()
              .filter(hasKey)
              .map(entry -> entry.optional("VersionId"))
              .toList()
              .equals(List.of(object.version()));
    });
  }

  @Override
  public Optional<List<Listed>> listAtOnce(String prefix, String after) throws IOException {
    boolean hasVersions = hasVersions(requiresAllVersions);
    var page = visiblePage(prefix, hasVersions, firstMarker(after, hasVersions));
    return page.next.isEmpty() ? Optional.of(page.objects) : Optional.empty();
  }

  private String firstMarker(String after, boolean hasVersions) {
    return parameter(
        hasVersions ? "key-marker" : "start-after",
        Optional.of(after).filter(name -> !name.isEmpty()).map(address.folder()::concat));
  }

  /**
   * Asks again for the page behind another, together with the end of that other page. An empty page
   * does not prove that a listing has ended, because an intruder can {@linkplain #visiblePage hide
   * the folder} for a single request, and so keep the newest manifests from a restore. An
   * overlapping page is empty only if the folder is hidden.
   */
  private Page overlappingPage(String prefix, Page before) throws IOException {
    var page = visiblePage(prefix, true, before.overlap.orElseThrow());
    if (page.isEmptyEnd()) {
      throw new IOException(
          "%s: no longer lists the versions that it has just listed, so a planted object may hide '%s'; replace the provider's access key"
              .formatted(address.endpoint(), address.folder() + prefix));
    }
    var seen = Set.copyOf(before.objects);
    // Some providers announce a further page although there is none.
    boolean hasNothingNew = page.entryCount < before.entryCount && page.next.equals(before.next);
    return new Page(
        page.objects.stream().filter(object -> !seen.contains(object)).toList(),
        hasNothingNew ? Optional.empty() : page.next,
        page.entryCount,
        page.overlap);
  }

  /**
   * Returns a page, also if an intruder has hidden its folder. MinIO lists nothing in a folder such
   * as {@code packs/} once an object or a delete marker named {@code packs} exists, which may be
   * locked for ever. An empty object named {@code packs/} makes the folder visible again.
   */
  private Page visiblePage(String prefix, boolean hasVersions, String marker) throws IOException {
    var folder = prefix.substring(0, Math.max(0, prefix.lastIndexOf('/')));
    for (int attempt = 1; ; attempt++) {
      var page = call(() -> page(prefix, hasVersions, marker));
      if (!page.objects.isEmpty()
          || page.next.isPresent()
          || folder.isEmpty()
          || firstName(address.folder() + folder + "/", hasVersions).isPresent()
          || !mayBeHidden(address.folder() + folder, hasVersions)) {
        return page;
      }
      var hidden =
          "%s: the planted object '%s' may hide the folder of that name, until the empty object '%2$s/' exists"
              .formatted(address.endpoint(), address.folder() + folder);
      if (attempt == ATTEMPTS) {
        throw new IOException(hidden + "; replace the provider's access key");
      }
      try {
        var _ =
            call(() ->
                client.send(
                    "PUT", target(folder + "/", Optional.empty()), Headers.EMPTY, new byte[0]));
      } catch (RequestRefusedException refused) {
        throw new IOException(hidden + ", which this access key may not create", refused);
      }
    }
  }

  /**
   * Returns true if an object has the full name of a folder, or that of a folder above it. The
   * latter hides the former from listings, but the topmost such object is always listed.
   */
  private boolean mayBeHidden(String folder, boolean hasVersions) throws IOException {
    int slash = folder.lastIndexOf('/');
    return firstName(folder, hasVersions).equals(Optional.of(folder))
        || (slash > 0 && mayBeHidden(folder.substring(0, slash), hasVersions));
  }

  /** Returns the full name of the first version or delete marker whose full name has a prefix. */
  private Optional<String> firstName(String prefix, boolean hasVersions) throws IOException {
    return call(() -> {
      var page = listing(prefix, hasVersions, "&max-keys=1");
      return ENTRY_KINDS.stream()
          .flatMap(kind -> page.all(kind).stream())
          .flatMap(element -> decoder(page).apply(element.required("Key")).stream())
          .findFirst();
    });
  }

  private static <T> Optional<T> examine(List<Listed> objects, Finder<T> finder)
      throws IOException {
    for (var object : objects) {
      var found = finder.examine(object);
      if (found.isPresent()) {
        return found;
      }
    }
    return Optional.empty();
  }

  private XmlElement listing(String prefix, boolean hasVersions, String parameters)
      throws IOException, InterruptedException {
    var target =
        bucket()
            + (hasVersions ? "?versions=" : "?list-type=2")
            + "&encoding-type=url&prefix="
            + PercentCoding.encode(prefix)
            + parameters;
    var body = client.send("GET", target, Headers.EMPTY, BodyHandlers.ofByteArray()).body();
    return client.parse(target, withoutForbiddenCharacters(body));
  }

  private XmlElement listingWithinLimit(String prefix, boolean hasVersions, String marker)
      throws IOException, InterruptedException {
    if (!needsShortPages) {
      try {
        return listing(prefix, hasVersions, marker);
      } catch (IOException failure) {
        if (!isInvalidResponse(failure)) {
          throw failure;
        }
        needsShortPages = true;
      }
    }
    return listing(prefix, hasVersions, SHORT_PAGE + marker);
  }

  /** Returns the decoder of the names in a listing. */
  private static Function<String, Optional<String>> decoder(XmlElement page) {
    return isEncoded(page) ? PercentCoding::decodeQuery : Optional::of;
  }

  private static boolean isEncoded(XmlElement page) {
    return page.optional("EncodingType").filter("url"::equals).isPresent();
  }

  private Page page(String prefix, boolean hasVersions, String marker)
      throws IOException, InterruptedException {
    var page = listingWithinLimit(address.folder() + prefix, hasVersions, marker);
    var decoder = decoder(page);
    var objects =
        page.all(hasVersions ? "Version" : "Contents").stream()
            .flatMap(element ->
                decoder
                    .apply(element.required("Key"))
                    .flatMap(key -> listed(key, element, prefix))
                    .stream())
            .toList();
    int entryCount = ENTRY_KINDS.stream().mapToInt(kind -> page.all(kind).size()).sum();
    if (!page.required("IsTruncated").equals("true")) {
      return new Page(objects, Optional.empty(), entryCount, Optional.empty());
    }
    var next =
        hasVersions
            ? parameter("key-marker", page.optional("NextKeyMarker").flatMap(decoder))
                + parameter("version-id-marker", page.optional("NextVersionIdMarker"))
            : parameter("continuation-token", page.optional("NextContinuationToken"));
    return new Page(objects, Optional.of(next), entryCount, overlap(page));
  }

  /** Returns the marker of a version or delete marker that is not the last entry of its page. */
  private static Optional<String> overlap(XmlElement page) {
    // Without encoding, a name may have been changed, so that nothing is listed behind it.
    return Stream.of(page.all("Version"), page.all("DeleteMarker"))
        .filter(entries -> entries.size() > 1 && isEncoded(page))
        .map(List::getFirst)
        .findFirst()
        .map(first ->
            parameter("key-marker", decoder(page).apply(first.required("Key")))
                + parameter("version-id-marker", first.optional("VersionId")));
  }

  /**
   * Keeps one planted name from making a whole page unreadable at a provider that ignores {@code
   * encoding-type}. A space sorts before each character of an archive's names, so a marker that is
   * changed in this way skips none of them.
   */
  private static byte[] withoutForbiddenCharacters(byte[] document) {
    var text =
        Texts.replace(
            new String(document, StandardCharsets.UTF_8),
            c -> c < ' ' ? "\t\n\r".indexOf(c) < 0 : c == 0xFFFE || c == 0xFFFF,
            ' ');
    return FORBIDDEN_IN_XML.matcher(text).replaceAll(" ").getBytes(StandardCharsets.UTF_8);
  }

  private static String parameter(String name, Optional<String> value) {
    return value
        .filter(text -> !text.isEmpty())
        .map(text -> "&" + name + "=" + PercentCoding.encode(text))
        .orElse("");
  }

  private Optional<Listed> listed(String key, XmlElement element, String prefix) {
    var version = element.optional("VersionId");
    if (!key.startsWith(address.folder() + prefix)
        || key.length() > address.folder().length() + MAX_NAME_CHARACTERS
        || version.orElse("").length() > MAX_NAME_CHARACTERS) {
      return Optional.empty();
    }
    return Optional.of(
        new Listed(
            key.substring(address.folder().length()),
            Long.parseLong(element.required("Size")),
            version,
            element.optional("IsLatest").filter("false"::equals).isPresent()));
  }

  @Override
  public boolean delete(Listed object) throws IOException {
    var target = target(object.name(), object.version());
    return callUnless(
            Set.of(400, 403),
            () -> client.send("DELETE", target, Headers.EMPTY, BodyHandlers.discarding()))
        .isPresent();
  }

  @Override
  public void lock(Listed object, Instant until) throws IOException {
    var target = retentionTarget(object.name(), object.version());
    var document =
        XmlWriter.document("Retention", 256)
            .text("Mode", "COMPLIANCE")
            .text("RetainUntilDate", text(until))
            .close("Retention")
            .bytes();
    try {
      var _ = call(() -> client.send("PUT", target, Headers.EMPTY, document));
    } catch (RequestRefusedException refused) {
      if (!hasLock(object, until, refused)) {
        throw refused;
      }
    }
  }

  /** Returns true if a version whose lock was refused has a sufficient lock already. */
  private boolean hasLock(Listed object, Instant until, IOException refusal) {
    try {
      return lockedUntil(object.name(), object.version())
          .filter(end -> !end.isBefore(until.truncatedTo(ChronoUnit.SECONDS)))
          .isPresent();
    } catch (IOException unknown) {
      refusal.addSuppressed(unknown);
      return false;
    }
  }

  /**
   * Parses the end of a lock. A year that does not have four digits counts as no lock, because S3
   * has no such dates, and a provider that cannot parse its own record does not enforce it.
   */
  private static Optional<Instant> endOfLock(String date) {
    return Optional.of(date)
        .filter(text -> !EXTREME_YEAR.matcher(text).lookingAt())
        .map(Instant::parse)
        .filter(FIRST_EXTREME_DATE::isAfter);
  }

  @Override
  public Optional<Instant> lockedUntil(String name, Optional<String> version) throws IOException {
    // The headers of a read would not do, because they are also left out if the key lacks a right.
    try {
      return call(() -> {
        var retention = client.document(retentionTarget(name, version));
        return retention
            .optional("Mode")
            .filter("COMPLIANCE"::equals)
            .flatMap(_ -> retention.optional("RetainUntilDate"))
            .flatMap(S3Provider::endOfLock);
      });
    } catch (RequestRefusedException refused) {
      if (NO_LOCK.contains(refused.code())) {
        return Optional.empty();
      }
      if (Set.of(400, 403, 405, 501).contains(refused.status())) {
        throw new ReadRefusedException(refused.getMessage());
      }
      throw refused;
    }
  }

  private String retentionTarget(String name, Optional<String> version) {
    return target(name, version) + (version.isPresent() ? "&" : "?") + "retention=";
  }

  @Override
  public void close() {
    client.close();
  }
}
