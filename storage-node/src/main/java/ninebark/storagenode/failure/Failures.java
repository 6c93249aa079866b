package ninebark.storagenode.failure;

import com.google.re2j.Pattern;
import java.io.EOFException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import ninebark.storagenode.text.Texts;

/** Describes failures to users: in the status, the console, responses and commands' output. */
public final class Failures {
  private static final int MAX_CAUSES = 10;

  /** Wrappers and libraries quote their causes so: {@code java.io.IOException: reason}. */
  private static final Pattern CLASS_NAME =
      Pattern.compile("(?:[a-z]\\w*\\.){2,12}[A-Z][\\w$]*(?:Exception|Error)\\b(?:: )?");

  /** The link through which a running server reaches a folder means nothing to an operator. */
  private static final Pattern PIN = Pattern.compile("/\\.pin-[0-9a-f]{8}");

  private Failures() {}

  /** Returns the reason of a failure. It is never empty, and names no Java class. */
  public static String describe(Throwable failure) {
    var chain = Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
    return chain
        .flatMap(each -> reason(each).stream())
        .findFirst()
        .map(text -> PIN.matcher(text).replaceAll(""))
        .orElse("no reason is known");
  }

  /** Returns nothing if only the cause can explain the failure. */
  private static Optional<String> reason(Throwable failure) {
    var message = Objects.requireNonNullElse(failure.getMessage(), "");
    if (failure.getCause() != null && message.equals(failure.getCause().toString())) {
      return Optional.empty();
    }
    var text = withoutClassNames(message);
    var reason =
        switch (failure) {
          // The JDK's messages of these are only a name, or quote Java code.
          case FileSystemException file when file.getReason() == null -> text + ofFile(file);
          case UnknownHostException _ when !text.isEmpty() && !text.contains(" ") ->
              text + ": unknown host";
          case CharacterCodingException _ -> "invalid encoding of characters";
          case NullPointerException _ when text.startsWith("Cannot ") -> "internal error";
          case ClassCastException _, NoClassDefFoundError _ -> "internal error";
          case OutOfMemoryError _ -> "out of memory: " + text;
          default -> text.isBlank() ? withoutMessage(failure) : text;
        };
    return Optional.of(reason).filter(found -> !found.isEmpty());
  }

  private static String ofFile(FileSystemException failure) {
    return switch (failure) {
      case NoSuchFileException _ -> ": found no such file";
      case AccessDeniedException _ -> ": permission denied";
      case FileAlreadyExistsException _ -> ": exists already";
      case DirectoryNotEmptyException _ -> ": the folder is not empty";
      case NotDirectoryException _ -> ": not a folder";
      default -> "";
    };
  }

  private static String withoutMessage(Throwable failure) {
    return switch (failure) {
      case UnresolvedAddressException _, UnknownHostException _ -> "unknown host";
      case ConnectException _ ->
          failure.getCause() instanceof UnresolvedAddressException
              ? "unknown host"
              : "connection refused";
      case TimeoutException _, SocketTimeoutException _ -> "timed out";
      case InterruptedException _, InterruptedIOException _ -> "interrupted";
      case ClosedChannelException _ -> "the connection or file is closed";
      case EOFException _ -> "the data ends too early";
      case RuntimeException _ when failure.getCause() == null -> "internal error";
      default -> "";
    };
  }

  /** Keeps a name that continues a word or a path, because that is no class. */
  private static String withoutClassNames(String message) {
    if (!message.contains("Exception") && !message.contains("Error")) {
      return message;
    }
    var text = new StringBuilder();
    int end = 0;
    for (var name = CLASS_NAME.matcher(message); name.find(); end = name.end()) {
      boolean isKept =
          name.start() > 0 && Texts.isAlphanumericOr("_.$/", message.charAt(name.start() - 1));
      text.append(message, end, isKept ? name.end() : name.start());
    }
    return text.append(message, end, message.length()).toString();
  }
}
