package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SubjectNamesTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          CN=a+serialNumber=1,O=x | serialNumber=1+CN=a,O=x     | true
          name=Easy,CN=a          | 2.5.4.41=#0c0445617379,CN=a | true
          name=A                  | 2.5.4.41=#1E020041          | true
          O=S\\C3\\BCd\\, Inc.    | o = Süd\\2C Inc.            | true
          CN=a, O=b c             | commonName=a,O=b c          | true
          CN=a                    | CN=A                        | false
          CN=a,O=x                | O=x,CN=a                    | false
          CN=a,O=x                | CN=a+O=x                    | false
          CN=a,O=x                | CN=a\\,O=x                  | false
          CN=a b                  | CN=a  b                     | false
          CN=\\ a                 | CN=a                        | false
          CN=#030100              | CN=\\#030100                | false
          CN=\\FE                 | CN=\\FF                     | false
          CN=a                    | CN=a,                       | false
          device                  | Device                      | false
          """)
  void comparesWhatASubjectMeans(String one, String other, boolean same) {
    assertThat(SubjectNames.comparable(one).equals(SubjectNames.comparable(other))).isEqualTo(same);
  }
}
