package io.blipmq.core.topic.memory;

/** Frees memory for publishers. Any thread that holds no partition's or subscription's lock. */
public interface Reclaimer {
  /** Does a bounded amount of work, unless another thread is at it. */
  void relieve();

  /** Frees memory until this many bytes fit within the limit, or nothing more can give way. */
  void makeRoom(long bytes);
}
