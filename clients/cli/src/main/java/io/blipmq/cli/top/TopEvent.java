package io.blipmq.cli.top;

/** Something that changes what {@code blipmq top} shows. */
sealed interface TopEvent {
  /** New figures have come. */
  record Arrived(TopFigures figures) implements TopEvent {}

  /** None come for now. */
  record Failed(String reason) implements TopEvent {}

  /**
   * A key was pressed.
   *
   * @param key its character, or one of {@link FullScreen}'s constants
   */
  record Typed(int key) implements TopEvent {}
}
