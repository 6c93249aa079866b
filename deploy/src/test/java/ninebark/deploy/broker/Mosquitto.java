package ninebark.deploy.broker;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.eclipse.paho.client.mqttv3.IMqttDeliveryToken;
import org.eclipse.paho.client.mqttv3.MqttCallback;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttMessage;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;

/**
 * A broker of MQTT. It drops messages without a subscriber, so it saves the subscriber's session:
 * after a restart, the store may be back before that client.
 */
final class Mosquitto extends Broker {
  private static final String PROGRAM = "usr/sbin/mosquitto";

  private final BlockingQueue<String> received = new LinkedBlockingQueue<>();
  private Optional<MqttClient> client = Optional.empty();

  private final class Receiver implements MqttCallback {
    @Override
    public void messageArrived(String topic, MqttMessage message) {
      received.add(new String(message.getPayload(), StandardCharsets.UTF_8));
    }

    @Override
    public void connectionLost(Throwable cause) {
      // The test has killed the broker.
    }

    @Override
    public void deliveryComplete(IMqttDeliveryToken token) {
      // This client sends nothing.
    }
  }

  Mosquitto(Path folder) throws IOException {
    super(folder);
  }

  @Override
  public String name() {
    return "mosquitto";
  }

  @Override
  boolean isInstalled() {
    return program(PROGRAM).isPresent();
  }

  @Override
  public boolean forgets() {
    return true;
  }

  @Override
  public Map<String, String> destinations() {
    return Map.of("mqtt", "{url: 'mqtt://127.0.0.1:%d', topic: store/%s}".formatted(port, TOPIC));
  }

  @Override
  ProcessBuilder command() throws IOException {
    var settings =
        Files.writeString(
            folder.resolve("mosquitto.conf"),
            """
            listener %d 127.0.0.1
            allow_anonymous true
            max_queued_messages 0
            user %s
            persistence true
            persistence_location %s/
            autosave_on_changes true
            autosave_interval 1
            """
                .formatted(port, System.getProperty("user.name"), folder));
    return new ProcessBuilder(program(PROGRAM).orElseThrow().toString(), "-c", settings.toString());
  }

  @Override
  void prepare() throws Exception {
    if (client.isEmpty() || !client.get().isConnected()) {
      var subscriber =
          new MqttClient("tcp://127.0.0.1:" + port, "subscriber", new MemoryPersistence());
      // Messages that have waited arrive with the connection.
      subscriber.setCallback(new Receiver());
      var options = new MqttConnectOptions();
      options.setCleanSession(false);
      subscriber.connect(options);
      subscriber.subscribe("store/#", 1);
      client = Optional.of(subscriber);
    }
  }

  @Override
  public List<String> receive(String kind) {
    var messages = new ArrayList<String>();
    var _ = received.drainTo(messages);
    return messages;
  }

  @Override
  public void close() throws Exception {
    if (client.isPresent() && client.get().isConnected()) {
      client.get().disconnectForcibly(0, 1);
      client.get().close();
    }
    super.close();
  }
}
