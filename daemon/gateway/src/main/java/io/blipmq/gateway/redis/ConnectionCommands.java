package io.blipmq.gateway.redis;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.gateway.connection.auth.Login;
import io.blipmq.gateway.redis.channel.Kind;
import io.blipmq.gateway.redis.command.Command;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.PendingReply;
import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The commands that change or ask about the connection itself. */
final class ConnectionCommands {
  private static final int MAX_NAME_BYTES = 1_024;

  private ConnectionCommands() {}

  static List<Command> all() {
    List<Command> all =
        new ArrayList<>(
            List.of(
                command("hello", -1, ConnectionCommands::hello),
                command("auth", -2, ConnectionCommands::auth),
                command("ping", -1, ConnectionCommands::ping),
                command("echo", 2, (connection, args) -> out -> out.bulk(args.bytes(1))),
                command("quit", -1, (connection, args) -> connection.quit()),
                command("select", 2, ConnectionCommands::select),
                command("client", -2, ConnectionCommands::client),
                command("multi", 1, (connection, args) -> connection.pipeline().multi()),
                command("exec", 1, (connection, args) -> connection.pipeline().exec()),
                command("discard", 1, (connection, args) -> connection.pipeline().discard())));
    for (Kind kind : Kind.values()) {
      all.add(
          command(
              kind.word("subscribe"),
              -2,
              (connection, args) ->
                  connection
                      .subscriber()
                      .subscribe(kind, args, connection.access(), connection.table().channels)));
      all.add(
          command(
              kind.word("unsubscribe"),
              -1,
              (connection, args) -> connection.subscriber().unsubscribe(kind, args)));
    }
    return all;
  }

  /** Creates a command that needs the whole connection, not only the {@code Client} view. */
  static Command command(
      String name, int arity, BiFunction<RedisConnection, Arguments, Reply> handler) {
    return Command.of(name, arity, (client, args) -> handler.apply((RedisConnection) client, args));
  }

  private static Reply hello(RedisConnection connection, Arguments args) {
    long version = connection.writer().isResp3() ? 3 : 2;
    if (args.size() > 1) {
      version = args.integer(1, "ERR Protocol version is not an integer or out of range");
    }
    if (version != 2 && version != 3) {
      throw new RedisError("NOPROTO unsupported protocol version");
    }
    Login login = null;
    String name = connection.client().client();
    for (int i = 2; i < args.size(); i += args.is(i, "auth") ? 3 : 2) {
      if (args.is(i, "auth") && i + 2 < args.size()) {
        login = login(args.text(i + 1), args.text(i + 2));
      } else if (args.is(i, "setname") && i + 1 < args.size()) {
        name = name(args, i + 1);
      } else {
        // The option is not quoted: it may be a misplaced password, and errors are logged.
        throw new RedisError("ERR Syntax error in HELLO option");
      }
    }
    if (login == null && !connection.isAuthorized()) {
      throw RedisError.of(
          ErrorCode.UNAUTHENTICATED,
          "HELLO must be called with the client already authenticated, otherwise the HELLO <proto>"
              + " AUTH <user> <pass> option can be used to authenticate the client and select the"
              + " RESP protocol version at the same time");
    }
    boolean resp3 = version == 3;
    String chosen = name;
    Supplier<Reply> greet = () -> greet(connection, resp3, chosen);
    return login == null ? greet.get() : logIn(connection, login, greet);
  }

  private static Reply greet(RedisConnection connection, boolean resp3, String name) {
    connection.identify(name);
    connection.writer().useResp3(resp3);
    return out -> {
      out.map(7).bulk("server").bulk("redis").bulk("version").bulk(ServerCommands.VERSION);
      out.bulk("proto").integer(resp3 ? 3 : 2).bulk("id").integer(connection.client().id());
      out.bulk("mode").bulk("standalone");
      out.bulk("role").bulk(connection.table().leads() ? "master" : "replica");
      out.bulk("modules").array(0);
    };
  }

  private static Reply auth(RedisConnection connection, Arguments args) {
    if (args.size() > 3) {
      throw RedisError.syntax();
    }
    Login login = login(args.size() == 3 ? args.text(1) : null, args.text(args.size() - 1));
    return logIn(
        connection,
        login,
        () -> {
          connection.identify(connection.client().client());
          return Reply.OK;
        });
  }

  private static Login login(@Nullable String user, String password) {
    return new Login(user, password, "");
  }

  private static Reply logIn(RedisConnection connection, Login login, Supplier<Reply> success) {
    PendingReply reply = connection.pending();
    Function<BlipException, Reply> error =
        connection.services().isJwt(login.key())
            ? ConnectionCommands::wrongJwt
            : ConnectionCommands::wrongPass;
    connection.logIn(login, refusal -> reply.complete(refusal.map(error).orElseGet(success)));
    return reply;
  }

  private static Reply wrongJwt(BlipException reason) {
    if (reason instanceof BlipException.ShuttingDown) {
      // Clients try again after LOADING.
      return new RedisError(ErrorCode.TIMEOUT, "LOADING " + reason.getMessage());
    }
    String kind = reason instanceof BlipException.Unauthenticated ? "WRONGPASS " : "ERR ";
    return new RedisError(reason.code(), kind + reason.getMessage());
  }

  private static Reply wrongPass(BlipException reason) {
    return reason.code() == ErrorCode.UNAUTHENTICATED
        ? new RedisError(
            reason.code(), "WRONGPASS invalid username-password pair or user is disabled.")
        : new RedisError(reason.code(), "ERR " + reason.getMessage());
  }

  private static Reply ping(RedisConnection connection, Arguments args) {
    if (args.size() > 2) {
      throw RedisError.arity("ping");
    }
    byte[] text = args.size() == 2 ? args.bytes(1) : new byte[0];
    if (connection.onlyListens()) {
      return out -> out.array(2).bulk("pong").bulk(text);
    }
    return args.size() == 2 ? out -> out.bulk(text) : out -> out.status("PONG");
  }

  private static Reply select(RedisConnection connection, Arguments args) {
    long number = args.integer(1);
    if (number < 0 || number >= Key.DATABASES) {
      throw new RedisError("ERR DB index is out of range");
    }
    connection.select((int) number);
    return Reply.OK;
  }

  private static Reply client(RedisConnection connection, Arguments args) {
    String name = connection.client().client();
    return switch (args.word(1)) {
      case "id" -> {
        requireSize(args, 2);
        yield Reply.integer(connection.client().id());
      }
      case "getname" -> {
        requireSize(args, 2);
        yield name.isEmpty() ? Reply.NULL : out -> out.bulk(name);
      }
      case "setname" -> {
        requireSize(args, 3);
        connection.identify(name(args, 2));
        yield Reply.OK;
      }
      case "setinfo" -> {
        requireSize(args, 4);
        yield args.is(2, "lib-name") || args.is(2, "lib-ver")
            ? Reply.OK
            : new RedisError("ERR Unrecognized option '" + args.shown(2) + "'");
      }
      // Libraries probe for these on every connection, so the error is not counted as a refusal.
      case "maint_notifications", "capa", "no-evict", "no-touch" ->
          out -> unknownSubcommand(args).write(out);
      default -> throw unknownSubcommand(args);
    };
  }

  private static RedisError unknownSubcommand(Arguments args) {
    return RedisError.subcommand(
        args, "CLIENT ID, GETNAME, SETNAME and SETINFO, and no client-side caching");
  }

  private static void requireSize(Arguments args, int size) {
    if (args.size() != size) {
      throw RedisError.arity(args.word(0) + "|" + args.word(1));
    }
  }

  private static String name(Arguments args, int index) {
    String name = args.latin1(index);
    if (name.length() > MAX_NAME_BYTES) {
      throw new RedisError("ERR Client names have at most " + MAX_NAME_BYTES + " characters.");
    }
    if (!name.chars().allMatch(c -> c >= '!' && c <= '~')) {
      throw new RedisError(
          "ERR Client names cannot contain spaces, newlines or special characters.");
    }
    return name;
  }
}
