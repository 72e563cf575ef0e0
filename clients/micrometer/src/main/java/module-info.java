/** A broker's statistics as Micrometer meters. */
module io.blipmq.micrometer {
  requires transitive io.blipmq.api;
  requires transitive micrometer.core;
  requires static org.jspecify;

  exports io.blipmq.micrometer;
}
