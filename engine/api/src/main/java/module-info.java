/** The API that applications use. It has only types, and no broker. */
@SuppressWarnings("module") // the modules that may use the internal packages are compiled later
module io.blipmq.api {
  requires static transitive org.jspecify;
  requires static org.slf4j;

  exports io.blipmq.api;
  exports io.blipmq.api.codec;
  exports io.blipmq.api.internal to
      io.blipmq.bench,
      io.blipmq.cli,
      io.blipmq.client,
      io.blipmq.cluster,
      io.blipmq.codecs,
      io.blipmq.connectors,
      io.blipmq.core,
      io.blipmq.gateway,
      io.blipmq.journal,
      io.blipmq.server,
      io.blipmq.spring,
      io.blipmq.wire;
  exports io.blipmq.api.internal.listener to
      io.blipmq.client,
      io.blipmq.core,
      io.blipmq.spring;
  exports io.blipmq.api.internal.subscriber to
      io.blipmq.client,
      io.blipmq.core;
  exports io.blipmq.api.spi to
      io.blipmq.cli,
      io.blipmq.client,
      io.blipmq.cluster,
      io.blipmq.connectors,
      io.blipmq.core,
      io.blipmq.gateway,
      io.blipmq.journal,
      io.blipmq.server,
      io.blipmq.wire;

  uses io.blipmq.api.internal.CodecProvider;
  uses io.blipmq.api.spi.BrokerProvider;
}
