package io.blipmq.api;

/**
 * The result of {@link Bans#add(String, String)}.
 *
 * @param ban the new ban
 * @param closedConnections how many open connections it covered; 0 can mean a mistyped subject or
 *     claim, which the broker cannot check
 * @param replaced whether it replaced an earlier ban of the login
 */
public record AddedBan(Ban ban, int closedConnections, boolean replaced) {}
