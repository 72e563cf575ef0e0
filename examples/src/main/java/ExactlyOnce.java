// Books each payment exactly once, whenever the program dies after its set-up: the position in the
// topic is in the application's database, and changes in the same transaction as the balance. A
// topic with several partitions needs a position for each.
//
// Pass a folder and an offset to pause in the middle of that transaction. Kill the program, then
// run it again with only the folder.

import io.blipmq.api.*;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

static final int PAYMENTS = 100;

void main(String[] args) throws InterruptedException, IOException, SQLException {
  Path folder = args.length > 0 ? Path.of(args[0]) : Files.createTempDirectory("blipmq-example");
  long pauseAt = args.length > 1 ? Long.parseLong(args[1]) : -1;
  Path journal = folder.resolve("journal");
  boolean firstRun = Files.notExists(journal);
  String url = "jdbc:h2:" + folder.toAbsolutePath().resolve("bank") + ";WRITE_DELAY=0";

  try (BlipMQ blip = BlipMQ.open(EmbeddedOptions.journaled(journal));
      Connection database = DriverManager.getConnection(url)) {
    if (firstRun) {
      setUp(blip, database);
    }
    database.setAutoCommit(false);
    long next = query(database, "SELECT next_offset FROM progress");
    IO.println("starting at offset " + next);

    // No group: only the database knows what is done. So the topic needs a retention.
    SubscribeOptions rest = SubscribeOptions.unnamed().from(new StartPosition.Offset(next));
    try (Consumer payments = blip.topic("payments").subscribe(rest)) {
      while (next < PAYMENTS) {
        Delivery payment = payments.receive();
        if (payment.offset() >= next) { // otherwise a redelivery
          update(
              database, "UPDATE account SET balance = balance + ?", Long.parseLong(payment.text()));
          if (payment.offset() == pauseAt) {
            IO.println("paused in a transaction: kill me, or press Enter");
            System.in.read();
          }
          next = payment.offset() + 1;
          update(database, "UPDATE progress SET next_offset = ?", next);
          database.commit();
        }
        payments.ack(payment);
      }
    }
    IO.println("balance: " + query(database, "SELECT balance FROM account"));
  }
}

/** An empty account, and payments of 1, 2, … 100, which add up to 5050. */
void setUp(BlipMQ blip, Connection database) throws SQLException {
  try (Statement sql = database.createStatement()) {
    sql.execute("CREATE TABLE account (balance BIGINT) AS VALUES 0");
    sql.execute("CREATE TABLE progress (next_offset BIGINT) AS VALUES 0");
  }
  Retention month = new Retention(0, 0, Duration.ofDays(30));
  blip.topics().create("payments", TopicOptions.defaults().withRetention(month));
  // One key keeps them in order, also when they are redelivered.
  List<Message> payments =
      IntStream.rangeClosed(1, PAYMENTS)
          .mapToObj(amount -> Message.builder(Integer.toString(amount)).key("ann").build())
          .toList();
  blip.topic("payments").publishBatch(payments).join();
}

void update(Connection database, String sql, long value) throws SQLException {
  try (PreparedStatement statement = database.prepareStatement(sql)) {
    statement.setLong(1, value);
    statement.executeUpdate();
  }
}

long query(Connection database, String sql) throws SQLException {
  try (Statement statement = database.createStatement();
      ResultSet row = statement.executeQuery(sql)) {
    row.next();
    return row.getLong(1);
  }
}
