package io.blipmq.system.requests;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.flatbuffers.FlatBufferBuilder;
import java.io.IOException;
import java.util.List;
import java.util.Set;

/** A request is an action's number and name, like {@code 0:publish}, a topic and a payload. */
record FlatBuffersDialect() implements Dialect {
  /** A topic that anonymous clients may read; the answer to a subscription repeats it. */
  private static final String FENCE = Key.READER.label() + "/fence";

  @Override
  public String table() {
    return "flatbuffers.txt";
  }

  @Override
  public Set<String> offered(SmallBroker broker) throws ClassNotFoundException {
    return Bytes.cases("io.blipmq.gateway.flatbuffers.ClientCommand");
  }

  @Override
  public boolean sends(String request, String operation) {
    return request.startsWith(operation + " ", 2);
  }

  @Override
  public void logIn(Peer peer, Key key, String firstRequest) throws IOException {
    exchange(peer, List.of());
  }

  @Override
  public String encode(List<String> words, Key key) {
    return command(words.getFirst().charAt(0) - '0', words.get(1), words.getLast());
  }

  private static String command(int action, String topic, String payload) {
    var builder = new FlatBufferBuilder();
    int payloadAt = builder.createByteVector(payload.getBytes(ISO_8859_1));
    int topicAt = builder.createString(topic);
    builder.startTable(4);
    builder.addOffset(2, payloadAt, 0);
    builder.addOffset(1, topicAt, 0);
    builder.addByte(0, (byte) action, 0);
    builder.finish(builder.endTable());
    return Bytes.sized(new String(builder.sizedByteArray(), ISO_8859_1), 4);
  }

  @Override
  public void exchange(Peer peer, List<String> encoded) throws IOException {
    peer.exchange(
        String.join("", encoded) + command(1, FENCE, ""), answer -> answer.contains(FENCE));
  }

  @Override
  public boolean carriesKeys() {
    return false;
  }
}
