package ninebark.gateway.events.destination;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.eclipse.paho.client.mqttv3.IMqttDeliveryToken;
import org.eclipse.paho.client.mqttv3.MqttAsyncClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttException;
import org.eclipse.paho.client.mqttv3.internal.NetworkModule;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;

/** A topic of a server that speaks MQTT 3.1.1. Each message is acknowledged (QoS 1). */
final class MqttTopic implements DestinationClient {
  private static final int TIMEOUT_SECONDS = 5;
  private static final int AT_LEAST_ONCE = 1;

  /** More than the messages that the store sends at the same time. */
  private static final int MAX_UNACKNOWLEDGED = 1_000;

  private final String topic;
  private final MqttAsyncClient client;

  MqttTopic(DestinationConfig config) throws Exception {
    topic = config.place();
    boolean isEncrypted = config.scheme().equals("mqtts");
    var server = config.server(isEncrypted ? 8883 : 1883);
    var options = new MqttConnectOptions();
    options.setMqttVersion(MqttConnectOptions.MQTT_VERSION_3_1_1);
    options.setConnectionTimeout(TIMEOUT_SECONDS);
    options.setMaxInflight(MAX_UNACKNOWLEDGED);
    config.user().ifPresent(options::setUserName);
    config.secret().ifPresent(secret -> options.setPassword(secret.toCharArray()));
    if (isEncrypted) {
      options.setSocketFactory(config.tls().getSocketFactory());
    }
    client =
        new MqttAsyncClient(
            (isEncrypted ? "ssl://" : "tcp://") + server.getAuthority(),
            MqttAsyncClient.generateClientId(),
            new MemoryPersistence()) {
          @Override
          protected NetworkModule[] createNetworkModules(String address, MqttConnectOptions given)
              throws MqttException {
            return Arrays.stream(super.createNetworkModules(address, given))
                .map(LimitedNetwork::new)
                .toArray(NetworkModule[]::new);
          }
        };
    try {
      client.connect(options).waitForCompletion(TIMEOUT_SECONDS * 1_000L);
    } catch (MqttException refused) {
      client.close(true);
      throw refused;
    }
  }

  @Override
  public String send(String id, String key, byte[] body) throws MqttException {
    client
        .publish(topic, body, AT_LEAST_ONCE, false)
        .waitForCompletion(2 * TIMEOUT_SECONDS * 1_000L);
    return "acknowledged";
  }

  @Override
  public void sendAll(List<EventMessage> messages) throws MqttException {
    var sent = new ArrayList<IMqttDeliveryToken>();
    for (var each : messages) {
      sent.add(client.publish(topic, each.body(), AT_LEAST_ONCE, false));
    }
    for (var each : sent) {
      each.waitForCompletion(2 * TIMEOUT_SECONDS * 1_000L);
    }
  }

  @Override
  public boolean isOpen() {
    return client.isConnected();
  }

  @Override
  public void close() {
    try {
      client.disconnectForcibly(0, 1, false);
      client.close(true);
    } catch (MqttException _) {
      // The connection was lost before.
    }
  }

  /** The library's connection, with a limit. The library asks once for each stream. */
  private record LimitedNetwork(NetworkModule network) implements NetworkModule {
    @Override
    public InputStream getInputStream() throws IOException {
      return new ResponseLimit.Mqtt().guard(network.getInputStream());
    }

    @Override
    public OutputStream getOutputStream() throws IOException {
      return network.getOutputStream();
    }

    @Override
    public void start() throws IOException, MqttException {
      network.start();
    }

    @Override
    public void stop() throws IOException {
      network.stop();
    }

    @Override
    public String getServerURI() {
      return network.getServerURI();
    }
  }
}
