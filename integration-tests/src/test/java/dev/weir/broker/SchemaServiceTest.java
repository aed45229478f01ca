// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static dev.weir.broker.TestSchemaCaller.avro;
import static dev.weir.broker.TestSchemaCaller.rejection;
import static dev.weir.broker.TestSchemaCaller.retry;
import static dev.weir.broker.TestSchemaCaller.withField;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.schema.model.SchemaDefinition;
import dev.weir.broker.service.schema.model.SchemaDefinition.Reference;
import dev.weir.broker.service.schema.model.SchemaKey;
import dev.weir.broker.service.schema.model.SchemaOption;
import dev.weir.broker.service.schema.model.SchemaRegistration;
import dev.weir.broker.service.schema.model.SchemaService;
import dev.weir.broker.service.schema.model.SchemaSettings;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.cli.CliRunResult;
import dev.weir.schema.SchemaType;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/// Tests the schema registry's service on three nodes. A user may use the topics and subjects that
/// contain its name.
@Tag("services")
class SchemaServiceTest {
    private static TestCluster cluster;

    @BeforeAll
    static void startAndCheckThatOnlyAChangeCreatesTheTopic(@TempDir Path directory) {
        cluster =
                TestCluster.builder(directory)
                        .nodes(3)
                        .authorizer(SchemaServiceTest::allows)
                        .start();
        var alice = at(2, "alice");

        assertThat(rejection(() -> alice.tryRead(1)).reason())
                .isEqualTo(ErrorReason.SCHEMA_NOT_FOUND);
        assertThat(rejection(() -> alice.tryRegister("alice", avro("{"))).reason())
                .isEqualTo(ErrorReason.INVALID_SCHEMA);
        assertThat(rejection(() -> alice.tryRegister("bob", withField("a"))).reason())
                .isEqualTo(ErrorReason.ACL_DENIED);
        assertThat(cluster.node(2).schemas().resolver().isInUse()).isFalse();
        run("cluster config --config schema.registry.max.bytes=8000000").succeeded();
    }

    private static boolean allows(RequestContext caller, Authorizer.Action action) {
        return caller.principal().equals(Principal.ANONYMOUS)
                || (action.resource() instanceof Authorizer.Resource.Topic(var name)
                        && name.contains(caller.principal().name()));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    /// The same Protobuf schema is registered twice:
    /// <https://github.com/Aiven-Open/karapace/issues/442>
    @Test
    void protobufSchemaThatIsRegisteredTwiceHasOneVersionAndIsFound() {
        var schema =
                new SchemaDefinition(
                        SchemaType.PROTOBUF,
                        "syntax = \"proto3\";  message Order { string id = 1; }");
        int id = at(1, "alice").register("alice-proto-value", schema);
        var alice = at(3, "alice");

        assertThat(at(2, "alice").register("alice-proto-value", schema)).isEqualTo(id);
        assertThat(
                        retry(
                                        () ->
                                                alice.service()
                                                        .lookup(
                                                                alice.context(),
                                                                "alice-proto-value",
                                                                schema,
                                                                false,
                                                                false))
                                .version())
                .isEqualTo(1);
        assertThat(alice.read(id)).contains("message Order");
        assertThat(alice.tryRead(id)).as("a cached lookup").isCompleted();
        assertThat(
                        CliRunResult.await(
                                () -> run("cluster audit alice-proto-value"),
                                out -> out.contains("schema_changed")))
                .containsOnlyOnce("register id " + id)
                .doesNotContain("Order");
    }

    @Test
    void protobufTextsWithDifferentMessageIndexesNeverShareAnId() {
        var alice = at(1, "alice");
        var inline = protobuf("map<string, string> m = 1;");
        var entry =
                "MEntry m = 1; message MEntry { option map_entry = true; string key = 1; string"
                        + " value = 2; }";
        var declared = protobuf("repeated " + entry);
        alice.register("alice-inline", inline);
        int id = alice.register("alice-declared", declared);

        assertThat(rejection(() -> lookup("alice-inline", declared, false)).reason())
                .isEqualTo(ErrorReason.SCHEMA_NOT_FOUND);
        assertThat(rejection(() -> lookup("alice-declared", inline, true)).reason())
                .isEqualTo(ErrorReason.SCHEMA_NOT_FOUND);
        assertThat(
                        retry(
                                        () ->
                                                lookup(
                                                        "alice-declared",
                                                        protobuf("repeated .M." + entry),
                                                        false))
                                .schema()
                                .id())
                .isEqualTo(id);
    }

    @Test
    void importedSchemaThatCannotBeParsedKeepsItsProducersWorking() {
        var alice = at(1, "alice");
        var schema = avro("{'type':'fixed','name':'a-b','size':1}");
        var reformatted = avro("{'name': 'a-b', 'type': 'fixed', 'size': 1}");
        var admin =
                RequestContext.ofConnection(
                        Principal.ANONYMOUS, "grpc", null, RequestContext.Source.CLIENT);
        var origin = new SchemaRegistration.Origin(700, 1, Optional.empty(), false, true, false);
        var request = new SchemaRegistration("alice-old", schema, false, Optional.of(origin));
        retry(() -> alice.service().register(admin, request));

        assertThat(alice.read(700)).isEqualTo(schema.text());
        assertThat(alice.register("alice-old", reformatted)).isEqualTo(700);
        assertThat(retry(() -> lookup("alice-old", reformatted, true)).version()).isEqualTo(1);
        assertThat(rejection(() -> alice.tryRegister("alice-new", schema)).reason())
                .isEqualTo(ErrorReason.INVALID_SCHEMA);
        var resolver = cluster.node(2).schemas().resolver();
        var resolved = retry(() -> resolver.load(admin, new SchemaKey.Id(700))).orElseThrow();
        assertThat(resolved.subjects()).containsExactly("alice-old");
        assertThat(catchThrowable(() -> resolved.parsed().recordNames(ByteBuffer.allocate(1))))
                .hasMessageContaining("cannot parse");
    }

    @Test
    void schemaIsRefusedIfItsStoredTextWouldExceedALimit() {
        var alice = at(1, "alice");
        // The printed number has a longer exponent, and thus too many digits.
        var schema =
                new SchemaDefinition(SchemaType.JSON, "{\"default\":" + "1".repeat(999) + "e1}");

        assertThat(
                        retry(
                                () ->
                                        alice.service()
                                                .checkCompatibility(
                                                        alice.context(),
                                                        "alice-digits",
                                                        schema,
                                                        SchemaVersion.ALL)))
                .as("the given text is valid")
                .isEmpty();
        assertThat(rejection(() -> alice.tryRegister("alice-digits", schema)).reason())
                .isEqualTo(ErrorReason.INVALID_SCHEMA);
    }

    @Test
    void concurrentVersionsAreEachCheckedAgainstTheirPredecessor() throws Exception {
        var attempts = new ArrayList<Future<Throwable>>();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int i = 0; i < 9; i++) {
                var alice = at(1 + i % 3, "alice");
                var schema =
                        avro(
                                "{'type':'record','name':'R','fields':[{'name':'f"
                                        + i
                                        + "','type':'int'}]}");
                attempts.add(
                        threads.submit(
                                () -> catchThrowable(() -> alice.register("alice-race", schema))));
            }
        }

        assertThat(attempts.stream().map(Future::resultNow).filter(Objects::nonNull))
                .hasSize(8)
                .allSatisfy(
                        failure ->
                                assertThat(failure)
                                        .hasMessageContainingAll(
                                                "version 1 (BACKWARD) at R.f", "default"));
    }

    @Test
    void hiddenSchemaLooksUnknownAndCannotBeReferencedIndirectly() {
        var alice = at(1, "alice");
        var bob = at(1, "bob");
        var secret = avro("{'type':'fixed','name':'Secret','size':1}");
        int id = alice.register("alice-secret", secret);
        alice.register(
                "alice-and-bob",
                avro(
                        "{'type':'record','name':'Shared','fields':[{'name':'s','type':'Secret'}]}",
                        new Reference("Secret", "alice-secret", -1)));
        assertThat(alice.read(id)).contains("Secret");

        assertThat(rejection(() -> bob.tryRead(id)).toString())
                .isEqualTo(
                        rejection(() -> bob.tryRead(999_999))
                                .toString()
                                .replace("999999", Integer.toString(id)));
        var denial =
                rejection(
                        () ->
                                bob.tryRegister(
                                        "bob-probe",
                                        avro(
                                                "['Shared']",
                                                new Reference("Shared", "alice-and-bob", 1))));
        assertThat(denial.reason()).isEqualTo(ErrorReason.ACL_DENIED);
        assertThat(denial.toString()).doesNotContain("secret");

        assertThat(at(2, "bob").register("bob-copy", secret)).isEqualTo(id);
        assertThat(bob.read(id)).as("an entry that was cached before").contains("Secret");
    }

    @Test
    void aliasRequiresThePermissionOnBothSubjects() {
        var schema = withField("aliased");
        int id = at(1, "alice").register("alice-carol-target", schema);
        var alias = "alice-bob-alias";
        var values =
                new SchemaSettings(
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Map.of(SchemaOption.ALIAS, "alice-carol-target"),
                        "");
        var change = new SchemaSettings.Change(values, false, false, false);
        var alice = at(2, "alice");
        retry(() -> alice.service().alterSettings(alice.context(), alias, change));

        for (int node = 1; node <= 3; node++) {
            for (var user : List.of(at(node, "bob"), at(node, "carol"))) {
                assertThat(
                                List.of(
                                        rejection(
                                                () ->
                                                        user.service()
                                                                .alterSettings(
                                                                        user.context(),
                                                                        alias,
                                                                        change)),
                                        rejection(
                                                () ->
                                                        user.service()
                                                                .delete(
                                                                        user.context(),
                                                                        alias,
                                                                        1,
                                                                        false)),
                                        rejection(() -> user.tryRegister(alias, schema)),
                                        rejection(() -> firstVersion(user, alias))))
                        .allMatch(error -> error.reason() == ErrorReason.ACL_DENIED);
            }
            var resolver = cluster.node(node).schemas().resolver();
            var bob = at(node, "bob");
            assertThat(
                            retry(() -> resolver.loadVersion(alice.context(), alias, 1, true))
                                    .isIn(alias))
                    .isTrue();
            assertThat(
                            List.of(
                                    rejection(
                                            () ->
                                                    resolver.loadVersion(
                                                            bob.context(), alias, 1, true)),
                                    rejection(() -> bob.tryRead(id))))
                    .allMatch(error -> error.reason() == ErrorReason.SCHEMA_NOT_FOUND);
        }
    }

    @Test
    void hostileTenantNeitherFillsTheRegistryNorBlocksOthers() {
        var mallory = at(2, "mallory");
        var padding = "x".repeat(SchemaService.MAX_SCHEMA_BYTES - 100);
        IntFunction<SchemaDefinition> large =
                size ->
                        avro(
                                "{'type':'fixed','name':'F','size':"
                                        + size
                                        + ",'doc':'"
                                        + padding
                                        + "'}");
        IntStream.rangeClosed(1, 4).forEach(i -> mallory.register("mallory-" + i, large.apply(i)));
        assertThat(rejection(() -> mallory.tryRegister("mallory-5", large.apply(5))).reason())
                .isEqualTo(ErrorReason.SCHEMA_REGISTRY_FULL);

        var flood = new ArrayList<CompletableFuture<?>>();
        var deep = avro("[".repeat(50_000));
        IntStream.range(0, 100).forEach(_ -> flood.add(mallory.tryRegister("mallory-deep", deep)));
        IntStream.range(0, 1_500).forEach(i -> flood.add(mallory.tryRead(1_000_000 + i)));
        int id = at(2, "alice").register("alice-calm", withField("calm"));

        assertThat(at(2, "alice").read(id)).contains("calm");
        assertThat(
                        flood.stream()
                                .map(
                                        each ->
                                                Failures.toError(
                                                                "a call",
                                                                catchThrowable(each::join))
                                                        .reason()))
                .isSubsetOf(
                        ErrorReason.INVALID_SCHEMA,
                        ErrorReason.SCHEMA_NOT_FOUND,
                        ErrorReason.SCHEMA_REGISTRY_UNAVAILABLE);
        CliRunResult.await(() -> run("cluster health"), out -> out.contains("limit on schemas"));
    }

    @Test
    void userHasEightReadsInProgressAndItsFurtherReadsWait() {
        var alice = at(1, "alice");
        var carol = at(1, "carol");
        alice.register("alice-slow", withField("slow"));
        carol.register("carol", withField("slow"));
        var slow = new Authorizer.Resource.Topic("alice-slow");
        var resumed = new CompletableFuture<Boolean>();
        // A list is authorized on the registry's thread pool, which reading a version does not use.
        cluster.useAuthorizer(
                (caller, action) ->
                        caller.principal().name().equals("carol") && action.resource().equals(slow)
                                ? resumed.join()
                                : allows(caller, action));
        var reads = new ArrayList<CompletableFuture<?>>();
        try {
            for (int i = 0; i < 8; i++) {
                reads.add(
                        carol.service().subjects(carol.context(), "alice-slow", false, "", false));
            }
            for (int i = 0; i < 1_000; i++) {
                reads.add(firstVersion(carol, "carol"));
            }

            assertThat(reads.stream().filter(CompletableFuture::isDone).count()).isZero();
            assertThat(catchThrowable(firstVersion(carol, "carol")::join))
                    .hasMessageContaining("are waiting");
            assertThat(retry(() -> firstVersion(alice, "alice-slow")).version()).isEqualTo(1);
        } finally {
            resumed.complete(false);
            cluster.useAuthorizer(SchemaServiceTest::allows);
        }
        assertThat(retry(() -> firstVersion(carol, "carol")).version()).isEqualTo(1);
    }

    private static CompletableFuture<SchemaVersion> firstVersion(
            TestSchemaCaller caller, String subject) {
        return caller.service().version(caller.context(), subject, 1, false);
    }

    @Test
    void clientsCannotUndoReservationsOrDurability() {
        at(1, "alice").register("alice-config", withField("config"));
        cluster.awaitMetadataSync();

        assertThat(run("cluster config --config schema.registry.reserved.id=5000").err())
                .contains("raise-next-id");
        assertThat(run("cluster config --config schema.registry.id.origin.seconds=1").err())
                .contains("raise-next-id");
        assertThat(run("topic alter __weir_schemas --config durability=replicated").err())
                .contains("cannot be changed");
    }

    private static SchemaDefinition protobuf(String fields) {
        return new SchemaDefinition(
                SchemaType.PROTOBUF,
                "syntax = 'proto3'; message M { " + fields + " message A {} }");
    }

    private static CompletableFuture<SchemaVersion> lookup(
            String subject, SchemaDefinition schema, boolean normalize) {
        var alice = at(3, "alice");
        return alice.service().lookup(alice.context(), subject, schema, normalize, false);
    }

    private static TestSchemaCaller at(int node, String user) {
        return TestSchemaCaller.of(cluster.node(node), user);
    }

    private static CliRunResult run(String line) {
        return CliRunResult.of(line + " --bootstrap " + cluster.bootstrap());
    }
}
