// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.client.AdminResults;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;
import dev.weir.remote.store.S3Server;
import dev.weir.testkit.Await;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringSerializer;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/// Sets up the cluster and files that the examples in one command's `--help` text ([HelpPage])
/// need, and replaces their placeholders.
///
/// By default, the examples run in order against a shared cluster of three nodes, which has the
/// [#TOPICS] that they mention and the group `billing`. Commands that change the nodes of a cluster
/// get a cluster of their own.
final class HelpExampleScenario implements AutoCloseable {

    /// The value of every record.
    static final String RECORD = "payment-timeout";

    /// The number of records in a topic.
    static final int RECORDS = 3_000;

    private static final List<String> TOPICS =
            List.of("orders", "orders-dlq", "refunds", "prices", "documents", "bench");

    private static final String FIRST_SEGMENT = "00000000000000000000.log";
    private static final String PLACEHOLDER_ID = "6f1c8a52-0f4c-4bb5-9d51-0123456789ab";

    private static final Map<String, String> FILES =
            Map.of(
                    "orders.txt",
                    "first\nsecond\n",
                    "prices.tsv",
                    "apple\t3\nbanana\tNULL\n",
                    "a.json",
                    "{}",
                    "b.json",
                    "{}",
                    "plan.json",
                    """
                    {"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[4,2,3]}]}
                    """,
                    "client.properties",
                    "client.id=migration\n",
                    "old",
                    HelpExampleShell.PASSWORD,
                    "run/secrets/billing",
                    HelpExampleShell.PASSWORD,
                    "usr/share/dict/words",
                    "apple\nbanana\ncherry\ndate\n".repeat(50),
                    ".local/share/bash-completion/completions/weir",
                    "");

    private final HelpPage page;
    private final Path home;
    private final List<TestCluster> ownClusters = new ArrayList<>();

    /// Regular expressions and their replacements, in the order in which they apply.
    private final Map<String, String> replacements = new LinkedHashMap<>();

    private ClusterOperator operator;

    HelpExampleScenario(HelpPage page, Path home, ClusterOperator shared) {
        this.page = page;
        this.home = home;
        operator = shared;
    }

    /// Returns whether the page's examples need a secure cluster.
    static boolean isAboutSecurity(HelpPage page) {
        return page.name().matches("(user|acl|quota|cert|cluster (audit|connections))\\b.*");
    }

    /// Returns the cluster against which the next example runs.
    TestCluster cluster() {
        return operator.cluster();
    }

    /// Creates what all examples of the page presume.
    void preparePage() throws Exception {
        for (var file : FILES.entrySet()) {
            write(file.getKey(), file.getValue());
        }
        if (isAboutSecurity(page)) {
            prepareSecurity();
            return;
        }
        if (page.name().startsWith("schema")) {
            startCluster(1);
            registerSchemas();
            if (page.name().equals("schema import")) {
                startCluster(1);
            }
            return;
        }
        if (page.name().startsWith("queue")) {
            prepareShareGroup();
            return;
        }
        switch (page.name()) {
            case "cluster reassign" -> startCluster(1, 2, 3, 4, 5, 6);
            case "topic create", "cluster reassignments", "cluster remove-broker" ->
                    startCluster(1, 2, 3, 4);
            case "cluster voters" -> startCluster(3, 4);
            case "cluster health" -> startClusterWithRacks();
            case "cluster add-voter", "cluster replace-voter" -> replaceDiskOfVoter();
            case "server", "discard-history", "recover-quorum" -> stopVoter();
            case "backup",
                    "backup create",
                    "backup verify",
                    "backup restore",
                    "migrate",
                    "log dump",
                    "log verify" ->
                    prepareSource();
            case "transaction describe", "transaction abort" -> openTransaction();
            case "quarantine export", "quarantine restore", "quarantine discard" -> quarantine();
            case "log restore" -> replacements.put("/var/lib/weir/\\S+", createLog().toString());
            case "produce" -> registerSchemas();
            case "apply", "diff" -> applyClusterFiles();
            case "cluster history" -> replacements.put("--at 1199", "--at 12");
            default -> {}
        }
        for (var topic : TOPICS) {
            if (page.mentions(topic)) {
                createTopic(topic);
            }
        }
        if (page.name().contains("group") && page.mentions("billing")) {
            createTopic("orders");
            run("group reset-offsets billing --topic orders --to-earliest");
        }
        if (page.name().startsWith("bench")) {
            shortenBenchmarks();
        }
    }

    /// Creates what one example presumes, and returns it with its placeholders replaced.
    String prepare(String example) throws IOException {
        var creation = Pattern.compile("weir (topic|user) create (\\S+)").matcher(example);
        if (creation.find()) {
            operator.run(creation.group(1) + " delete " + creation.group(2));
            cluster().awaitMetadataSync();
        }
        if (example.matches("weir (backup restore|migrate) .*")) {
            startCluster(1);
            replacements.put("new-1:9400", cluster().bootstrap());
        }
        if (page.name().startsWith("backup") && example.contains("s3://")) {
            prepareBucket(example);
        }
        switch (page.name()) {
            case "format" -> {
                write("weir.properties", "node.id=1\ndata.dir=" + UUID.randomUUID());
                replacements.put("UUID", UUID.randomUUID().toString());
            }
            case "cluster init" -> {
                if (example.contains("--hosts")) {
                    replacements.put("prod", "prod-" + UUID.randomUUID());
                }
            }
            case "cluster remove-voter" -> {
                startCluster(3);
                replacements.put(
                        PLACEHOLDER_ID, find(run("cluster quorum"), "voter 3@\\S+:([\\w-]{36})"));
            }
            case "backup create" -> {
                if (example.contains("--discard")) {
                    Files.move(home.resolve("backups"), home.resolve("pruned"));
                    createBackup();
                }
            }
            case "topic salvage" -> loseSegment();
            case "cluster remove-broker" -> cluster().stop(4);
            case "cluster reassignments" -> {
                if (example.contains("--cancel")) {
                    startSlowly("cluster reassign orders --partition 0 --to 4,2,3");
                }
            }
            case "cluster decommission" -> prepareDecommission(example);
            case "acl revoke" -> {
                run("acl grant alice --read orders* --write payments");
                run("acl deny alice --read orders-private");
            }
            default -> {}
        }
        var line = example;
        for (var each : replacements.entrySet()) {
            line = line.replaceAll(each.getKey(), each.getValue());
        }
        return line;
    }

    /// Reduces how long a benchmark runs, but not its numbers of partitions or members.
    private void shortenBenchmarks() {
        replacements.put("(records \\d+)000\\b", "$1");
        replacements.put("(runs|seconds) \\d+", "$1 1");
        replacements.put("bench produce(?!.*--records)", "$0 --records 1000");
        replacements.put("--pids 4711", "--pids " + ProcessHandle.current().pid());
    }

    private void prepareSecurity() throws IOException {
        if (page.name().matches("cert (renew|rotate-ca)")) {
            CliRunResult.of("cluster init --hosts 10.0.0.1 --out " + home + "/prod").succeeded();
            return;
        }
        Files.createSymbolicLink(home.resolve("prod"), operator.directory());
        Files.createSymbolicLink(home.resolve("cluster"), operator.directory());
        for (var user : List.of("alice", "billing")) {
            if (!run("user list").contains(user)) {
                run("user create " + user + " --password-file " + home.resolve("old"));
            }
        }
        if (page.name().equals("user set-password")) {
            var _ = CliRunResult.of("cert user alice --dir " + operator.directory());
            Files.createSymbolicLink(home.resolve("users"), operator.directory().resolve("users"));
        }
        run("acl grant alice --read orders");
        run("quota set --user alice --producer-byte-rate 1MiB");
        run("quota set --default-user --producer-byte-rate 1MiB");
        operator.run(
                page.name().equals("user unblock") ? "user block alice" : "user unblock alice");
    }

    /// Writes the directory `shop` and applies it, so that `weir diff` exits with 0.
    private void applyClusterFiles() throws IOException {
        write(
                "shop/topics.yaml",
                "scope: {topics: shop-*}\ntopics: {shop-orders: {partitions: 2}}");
        run("apply " + home.resolve("shop"));
    }

    /// Writes the schema files, and registers two versions of `orders-value`.
    private void registerSchemas() throws IOException {
        for (var type : List.of("int", "long")) {
            var schema =
                    "{'type':'record','name':'Order','fields':[{'name':'id','type':'%s'}]}"
                            .formatted(type);
            write("order.avsc", schema.replace('\'', '"'));
            run("schema register orders-value " + home.resolve("order.avsc"));
        }
        write("orders.jsonl", "{\"id\":1}\n");
        write("money.proto", "syntax = 'proto3'; message Money { int64 cents = 1; }");
        write(
                "price.proto",
                "syntax = 'proto3'; import 'money.proto'; message Price { Money net = 1; }");
        replacements.put("registry:8081", cluster().bootstrap());
    }

    /// Starts a node with the share group `shipping`, for which all records of `orders` are
    /// waiting.
    private void prepareShareGroup() {
        useEmptyCluster();
        operator.configureStatically(1, 1);
        cluster().start(1);
        createTopic("orders");
        run("topic create orders-dlq --config errors.deadletterqueue.group.enable=true");
        run("group config shipping --config errors.deadletterqueue.topic.name=orders-dlq");
        run("queue reset-offsets shipping --topic orders --to-earliest");
        if (page.name().equals("queue give-up")) {
            // Only a record that the group has reached can be given up.
            run("queue receive shipping --topic orders --max-records 1 --acknowledge release");
        }
    }

    /// Starts a cluster that stands for a Kafka cluster, or whose files are read or backed up.
    private void prepareSource() throws IOException {
        if (page.name().equals("migrate")) {
            // The registry is a separate cluster, because only one example copies schemas.
            startCluster(1);
            registerSchemas();
        }
        startCluster(1);
        createTopic("orders");
        createTopic("audit-1");
        replacements.put("kafka-\\d:909\\d", cluster().bootstrap());
        replacements.put("weir-data/node-1/data", operator.dataDir(1).toString());
        if (page.name().startsWith("log")) {
            cluster().stopAll();
        }
        if (page.name().startsWith("backup")) {
            createBackup();
        }
    }

    /// Gives an example a bucket with a backup, or with the deleted tiered topic `clicks`.
    private void prepareBucket(String example) {
        var server = S3Server.shared();
        var url = server.newLocation().url();
        var location = url + " --s3-endpoint " + server.endpoint();
        replacements.put("s3://acme-weir/\\w+", location);
        createTopic("clicks");
        if (example.contains("/tiered")) {
            run(
                    "cluster config --config remote.log.upload.interval.ms=1 --config remote.storage.url=%s --config remote.storage.endpoint=%s"
                            .formatted(url, server.endpoint()));
            run("topic alter clicks --config remote.storage.enable=true");
            try (var client = WeirClient.connect(cluster().bootstrap())) {
                Await.await("the upload")
                        .until(
                                () ->
                                        client.admin()
                                                        .describeTopic("clicks")
                                                        .getTopic()
                                                        .getPartitions(0)
                                                        .getRemoteLog()
                                                        .getEndOffset()
                                                == RECORDS);
            }
        } else {
            run("backup create " + location);
        }
        run("topic delete clicks");
    }

    private void createBackup() {
        var backup = "backup create " + home + "/backups/weir";
        // After the third run, the topic becomes the former version orders@3.
        for (int i = 0; i < 3; i++) {
            run(backup);
        }
        createTopic("orders");
        run(backup);
    }

    private void prepareDecommission(String example) {
        if (example.contains("--shrink-internal-topics")) {
            startCluster(1, 2, 3);
            run("topic create orders --replication-factor 2");
            run("group reset-offsets billing --topic orders --to-earliest");
            operator.awaitAudited("billing");
            return;
        }
        startCluster(1, 2, 3, 4);
        createTopic("orders");
        run("cluster reassign orders --partition 0 --to 4,2,3 --wait");
        if (example.contains("--cancel")) {
            startSlowly("cluster decommission 4 --no-wait");
        }
    }

    /// Starts a reassignment that lasts until the example cancels it.
    private void startSlowly(String command) {
        run("cluster config --config replica.catchup.bytes.per.second=1000");
        cluster().awaitMetadataSync();
        run(command);
    }

    private void replaceDiskOfVoter() throws IOException {
        startCluster(3);
        if (page.name().equals("cluster add-voter")) {
            run("cluster remove-voter 3");
        }
        operator.loseDisk(3);
        replacements.put("3@\\S+", find(operator.format(3).succeeded(), "voter (3@\\S+)"));
        cluster().start(3);
    }

    /// Makes the home directory that of node 2, which is stopped.
    private void stopVoter() throws IOException {
        startCluster(3);
        if (page.name().equals("recover-quorum")) {
            cluster().stopAll();
        } else {
            cluster().stop(2);
        }
        Files.copy(operator.file(2), home.resolve("weir.properties"));
        operator.unset(2, "node.id");
        Files.copy(operator.file(2), home.resolve("shared.properties"));
    }

    private void openTransaction() throws Exception {
        startCluster(1);
        createTopic("orders");
        Map<String, Object> config =
                Map.of("bootstrap.servers", cluster().bootstrap(), "transactional.id", "billing-3");
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        try {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new org.apache.kafka.clients.producer.ProducerRecord<>("orders", RECORD))
                    .get();
        } finally {
            // Without a timeout, the producer does not abort its transaction.
            producer.close(Duration.ZERO);
        }
    }

    private void quarantine() throws IOException {
        var log = createLog();

        var entry = Files.createDirectory(Path.of(log + ".1.truncated"));
        Files.copy(log.resolve(FIRST_SEGMENT), entry.resolve(FIRST_SEGMENT));
        replacements.put("2-6b1f6b0a4d11", find(run("quarantine list"), "(2-\\p{XDigit}{12})"));
    }

    /// Returns the directory of a replica on node 2 that has records.
    private Path createLog() throws IOException {
        startCluster(1, 2);
        createTopic("lost");
        return firstLog("lost", 2);
    }

    private void loseSegment() throws IOException {
        startCluster(1);
        createTopic("orders");
        var segment = firstLog("orders", 1).resolve(FIRST_SEGMENT);
        cluster().stop(1);
        Files.delete(segment);
        cluster().start(1);
        CliRunResult.await(
                () -> operator.run("explain partition orders 0"), out -> out.contains("salvage"));
    }

    private Path firstLog(String topic, int nodeId) throws IOException {
        try (var client = WeirClient.connect(cluster().bootstrap());
                var paths = Files.list(operator.dataDir(nodeId))) {
            var name =
                    AdminResults.hex(client.admin().describeTopic(topic).getTopic().getId()) + "0";
            return paths.filter(path -> path.getFileName().toString().replace("-", "").equals(name))
                    .findAny()
                    .orElseThrow();
        }
    }

    /// Replaces a topic with one of four partitions on the first three nodes, and fills the first
    /// partition.
    private void createTopic(String name) {
        operator.run("topic delete " + name);
        var nodes =
                String.join(
                        ":",
                        cluster().runningIds().stream().limit(3).map(String::valueOf).toList());
        run("topic create " + name + " --replica-assignment " + (nodes + ",").repeat(3) + nodes);
        cluster().awaitMetadataSync();
        try (var client = WeirClient.connect(cluster().bootstrap());
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            var record = ProducerRecord.ofUtf8(name, RECORD + " ".repeat(200)).withPartition(0);
            IntStream.range(0, RECORDS)
                    .mapToObj(_ -> producer.send(record))
                    .toList()
                    .getLast()
                    .join();
        }
    }

    private void startCluster(int voters, int... brokerIds) {
        useEmptyCluster();
        operator.startVoters(voters);
        if (brokerIds.length > 0) {
            run("cluster config --config replica.balance.on.join.enable=false");
            operator.addBrokers(1, brokerIds);
        }
        cluster().awaitMetadataSync();
    }

    private void startClusterWithRacks() {
        useEmptyCluster();
        operator.configureStatically(3, 3);
        IntStream.rangeClosed(1, 3).forEach(id -> operator.set(id, "broker.rack", "rack-" + id));
        cluster().start(1, 2, 3);
        operator.awaitHealthy();
    }

    private void useEmptyCluster() {
        operator = ClusterOperator.ofEmptyCluster(home.resolve("cluster-" + ownClusters.size()));
        ownClusters.add(operator.cluster());
    }

    private String run(String line) {
        return operator.run(line).succeeded();
    }

    private void write(String name, String content) throws IOException {
        Files.createDirectories(home.resolve(name).getParent());
        Files.writeString(home.resolve(name), content);
    }

    private static String find(String text, String regex) {
        var matcher = Pattern.compile(regex).matcher(text);
        assertThat(matcher.find()).as("%s in %s", regex, text).isTrue();
        return matcher.group(1);
    }

    @Override
    public void close() {
        ownClusters.forEach(TestCluster::close);
    }
}
