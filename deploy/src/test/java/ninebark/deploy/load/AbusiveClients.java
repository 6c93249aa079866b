package ninebark.deploy.load;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Random;

/**
 * A process that opens many connections, each from another address, and never completes a request.
 * After ten seconds it closes them all and starts again. It prints one byte per connection.
 *
 * <p>Arguments: port, number of connections, file with the bytes that each connection sends (random
 * bytes if the file is empty), number of bytes that each connection sends every 100 ms afterwards.
 */
final class AbusiveClients {
  private static final int MAX_RANDOM_BYTES = 100_000;

  private AbusiveClients() {}

  public static void main(String[] arguments) throws Exception {
    var address =
        new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(arguments[0]));
    int count = Integer.parseInt(arguments[1]);
    var request = Files.readAllBytes(Path.of(arguments[2]));
    var more = new byte[Integer.parseInt(arguments[3])];
    var random = new Random();
    var opened = new FileOutputStream(FileDescriptor.out);
    while (true) {
      var bytes = request;
      if (bytes.length == 0) {
        bytes = new byte[random.nextInt(MAX_RANDOM_BYTES)];
        random.nextBytes(bytes);
      }
      var sockets = new ArrayList<Socket>();
      try {
        for (int i = 0; i < count; i++) {
          sockets.add(connect(address, i, bytes));
          opened.write('.');
        }
        for (int i = 0; i < 100; i++) {
          Thread.sleep(100);
          if (more.length > 0) {
            sockets.forEach(socket -> send(socket, more));
          }
        }
      } catch (IOException refused) {
        // Expected when the server closes connections early.
      }
      for (var socket : sockets) {
        socket.close();
      }
    }
  }

  /** Connects from an own address, with a small receive window. */
  private static Socket connect(InetSocketAddress server, int number, byte[] bytes)
      throws IOException {
    var socket = new Socket();
    socket.setReceiveBufferSize(4096);
    var own = new byte[] {127, 1, (byte) (number / 250), (byte) (1 + number % 250)};
    socket.bind(new InetSocketAddress(InetAddress.getByAddress(own), 0));
    socket.connect(server, 10_000);
    // Some never finish sending; closing the socket ends them.
    Thread.ofVirtual().start(() -> send(socket, bytes));
    return socket;
  }

  private static void send(Socket socket, byte[] bytes) {
    try {
      socket.getOutputStream().write(bytes);
    } catch (IOException cutOff) {
      // Expected.
    }
  }
}
