package io.blipmq.api.internal;

/** Marks a thread that serves sockets, a journal or timers, and so must run no handler. */
public interface BrokerThread {}
