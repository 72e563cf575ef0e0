package io.blipmq.cli.top;

/** Something that changes what {@code blipmq top} shows. */
sealed interface TopEvent {
  /** New statistics have arrived. */
  record Arrived(TopFigures figures) implements TopEvent {}

  /** The statistics could not be fetched. */
  record Failed(String reason) implements TopEvent {}

  /**
   * A key was pressed.
   *
   * @param key its character, or one of {@link FullScreen}'s constants
   */
  record Typed(int key) implements TopEvent {}
}
