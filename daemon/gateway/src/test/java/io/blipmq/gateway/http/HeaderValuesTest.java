package io.blipmq.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.HttpHeadersFactory;
import org.junit.jupiter.api.Test;

final class HeaderValuesTest {
  @Test
  void judgesEveryByteInEveryPlaceAsNettyDoes() {
    for (String valid : new String[] {"!".repeat(64), "~".repeat(71)}) {
      for (int at = 0; at < valid.length(); at++) {
        for (int c = 0; c <= 0xFF; c++) {
          String value = valid.substring(0, at) + (char) c + valid.substring(at + 1);
          assertThat(accepts(HeaderValues.FACTORY, value))
              .as("byte %d at %d", c, at)
              .isEqualTo(accepts(DefaultHttpHeadersFactory.headersFactory(), value));
        }
      }
    }
  }

  private static boolean accepts(HttpHeadersFactory factory, String value) {
    try {
      return factory.newHeaders().add("name", value).contains("name");
    } catch (IllegalArgumentException e) {
      return false;
    }
  }
}
