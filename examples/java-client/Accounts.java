// SPDX-License-Identifier: Apache-2.0
// An event store for bank accounts, with conditional appends. NODES is HOST:PORT[,...].
//
//     NODES TOPIC ACCOUNT AMOUNT...   books all amounts concurrently, and prints the balance
//
// The topic needs conditional.append.enable=true and retention.ms=-1. Never add partitions to it,
// because accounts would move to other partitions.
import dev.weir.client.*;

/// The balance of one account, computed from its events. An event is a deposit or, if negative, a
/// withdrawal. Any number of instances can book at once without overdrawing the account.
static final class Account implements AutoCloseable {
    private final TypedTopic<String, String> events;
    private final String name;
    private final TopicPartition partition;
    private final ConditionalWriter writer;
    private final Reader reader;
    private ConsumerRecord lastRead;
    private long balance;

    Account(WeirClient client, String topic, String name) {
        this.events = new TypedTopic<>(topic, Serde.STRING, Serde.STRING);
        this.name = name;
        int count = client.admin().partitionsFor(topic).size();
        int index = Partitioner.BY_KEY.partition(events.record(name, null), count);
        partition = new TopicPartition(topic, index);
        writer = client.conditionalWriter(partition);
        reader = client.reader(ReaderConfig.DEFAULT);
        reader.assign(partition, StartPosition.at(0));
    }

    /// Books an amount, or returns false if the balance is too low.
    boolean book(long amount) {
        while (currentBalance() + amount >= 0) {
            var condition = AppendCondition.keyUnchangedSince(position());
            try {
                writer.append(
                        lastRead == null ? condition : condition.withLastRead(lastRead),
                        List.of(events.record(name, Long.toString(amount))));
                return true;
            } catch (ClientException.Rejected e) {
                if (!e.reason().equals(ErrorReasons.OFFSET_MISMATCH)) {
                    throw e;
                }
            }
        }
        return false;
    }

    /// Reads the events up to the end of the partition, and returns the balance.
    long currentBalance() {
        long end = reader.endOffset(partition);
        while (position() < end) {
            reader.poll(Duration.ofMillis(100)).forEach(this::apply);
        }
        return balance;
    }

    private void apply(ConsumerRecord event) {
        if (lastRead != null && event.offset() <= lastRead.offset()) {
            throw new IllegalStateException(partition + " has lost events; start again");
        }
        lastRead = event;
        if (name.equals(events.key(event))) {
            balance += Long.parseLong(events.value(event));
        }
    }

    private long position() {
        return reader.position(partition).orElse(0);
    }

    @Override
    public void close() {
        reader.close();
    }
}

String book(WeirClient client, String topic, String name, long amount) {
    try (var account = new Account(client, topic, name)) {
        return (account.book(amount) ? "booked " : "refused ") + amount;
    }
}

void main(String... args) throws Exception {
    try (var client = WeirClient.connect(args[0]);
            var threads = Executors.newVirtualThreadPerTaskExecutor();
            var account = new Account(client, args[1], args[2])) {
        var results = new ArrayList<Future<String>>();
        for (int i = 3; i < args.length; i++) {
            long amount = Long.parseLong(args[i]);
            results.add(threads.submit(() -> book(client, args[1], args[2], amount)));
        }
        for (var result : results) {
            IO.println(result.get());
        }
        IO.println("balance " + account.currentBalance());
    }
}
