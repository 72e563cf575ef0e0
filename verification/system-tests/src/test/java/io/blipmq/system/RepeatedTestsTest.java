package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class RepeatedTestsTest {
  private static final String PYTHON =
      """
      import old

      LIMIT = 1

      class Tests(TestCase):
          def test_first(self):
              pass

          @decorated
          async def test_same(self):
              pass

          def test_changed(self):
              begin()

              check("$1")
      """;

  private static final String JAVASCRIPT =
      """
      function queueTest(title, body) {
        test(title, () => body(1));
      }

      queueTest('first', () => {});

      queueTest(
        'same',
        () => {},
      );

      test('changed', () => {
        begin();

        check('$1');
      });
      """;

  @Test
  void onlyUnchangedPythonTestsAreSwitchedOff() {
    String today = PYTHON.replace("old", "new").replace("check", "verify") + "\nADDED = 2\n";
    assertThat(RepeatedTests.switchOff(PYTHON, today))
        .isEqualTo(PYTHON.replace("test_same", "repeated_test_same"));
  }

  @Test
  void onlyUnchangedJavaScriptTestsAreSwitchedOff() {
    assertThat(RepeatedTests.switchOff(JAVASCRIPT, JAVASCRIPT.replace("check", "verify")))
        .isEqualTo(JAVASCRIPT.replace("queueTest(\n", "false && queueTest(\n"));
  }

  @Test
  void aTestWithAnotherDecoratorStays() {
    String today = PYTHON.replace("@decorated", "@skipped").replace("check", "verify");
    assertThat(RepeatedTests.switchOff(PYTHON, today)).isEqualTo(PYTHON);
  }

  @Test
  void allTestsStayIfSharedCodeHasChanged() {
    assertThat(RepeatedTests.switchOff(PYTHON, PYTHON.replace("= 1", "= 2"))).isEqualTo(PYTHON);
    assertThat(RepeatedTests.switchOff(JAVASCRIPT, JAVASCRIPT.replace("body(1)", "body(2)")))
        .isEqualTo(JAVASCRIPT);
  }
}
