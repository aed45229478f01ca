// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.security.Acl;
import dev.weir.common.security.AclFilter;
import dev.weir.common.security.AclOperation;
import dev.weir.common.security.AclPatternType;
import dev.weir.common.security.AclPermission;
import dev.weir.common.security.AclResourceType;
import dev.weir.common.security.QuotaChange;
import dev.weir.common.security.QuotaEntity;
import dev.weir.common.security.QuotaKey;
import dev.weir.common.security.ScramAlgorithm;
import dev.weir.common.security.ScramVerifier;
import dev.weir.common.security.SecurityValidator;
import dev.weir.common.security.UserChange;
import dev.weir.metadata.codec.MetadataBatchCodec;
import dev.weir.metadata.controller.core.ControllerCommand.SecurityCommand;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.SecurityImage;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.MetadataChangeAuthor;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.SecurityRecord;

import org.junit.jupiter.api.Test;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests the controller's decisions on users, ACLs and quotas.
class SecurityDeciderTest {
    private static final QuotaEntity ALICE =
            new QuotaEntity(new QuotaEntity.Named("alice"), QuotaEntity.ABSENT);

    private ClusterImage image = ClusterImage.EMPTY;
    private List<MetadataRecord> records = List.of();

    private static Acl acl(
            AclResourceType type,
            AclPatternType pattern,
            String name,
            String principal,
            AclPermission permission) {
        return new Acl(type, pattern, name, principal, "*", AclOperation.READ, permission);
    }

    private static Acl topic(String name, AclPermission permission) {
        return acl(AclResourceType.TOPIC, AclPatternType.LITERAL, name, "User:alice", permission);
    }

    private static UserChange user(
            String name, UserChange.Kind kind, int seed, ScramAlgorithm... algorithms) {
        var verifiers = new TreeMap<ScramAlgorithm, ScramVerifier>();
        for (var algorithm : algorithms) {
            var salt = new byte[ScramVerifier.MAX_SALT_BYTES];
            Arrays.fill(salt, (byte) seed);
            verifiers.put(
                    algorithm,
                    new ScramVerifier(
                            salt,
                            4_096,
                            new byte[algorithm.keyBytes()],
                            new byte[algorithm.keyBytes()]));
        }
        return new UserChange(name, kind, verifiers, new TreeSet<>());
    }

    private static QuotaChange quota(QuotaEntity entity, Optional<Double> value, QuotaKey... keys) {
        var values = new TreeMap<QuotaKey, Optional<Double>>();
        Stream.of(keys).forEach(key -> values.put(key, value));
        return new QuotaChange(entity, values);
    }

    private CommandResult apply(SecurityCommand command) {
        var accepted = (ControllerDecision.Accept) SecurityDecider.decide(command, image);
        records = accepted.records();
        image = image.with(records);
        return accepted.result();
    }

    /// Returns the rejection of each item as text, which is empty for an accepted item.
    private List<String> outcomes(SecurityCommand command) {
        return ((CommandResult.ItemResults) apply(command))
                .rejections().stream()
                        .map(
                                item ->
                                        item.map(
                                                        rejection ->
                                                                rejection.code()
                                                                        + ": "
                                                                        + rejection.message())
                                                .orElse(""))
                        .toList();
    }

    private String outcome(UserChange change) {
        return outcomes(new SecurityCommand.AlterUsers(List.of(change))).getFirst();
    }

    @Test
    void onlyAnExistingUserMayHaveTheNameOfANode() {
        var algorithm = ScramAlgorithm.values()[0];
        var created = user("node-1", UserChange.Kind.CREATE, 1, algorithm);
        var altered = user("node-1", UserChange.Kind.ALTER, 2, algorithm);
        assertThat(outcome(created)).contains("reserved");
        assertThat(outcome(altered)).contains("reserved");

        var verifier = created.set().firstEntry().getValue();
        image =
                image.with(
                        List.of(new SecurityRecord.CredentialSet("node-1", algorithm, verifier)));

        assertThat(outcome(altered)).isEmpty();
        assertThat(outcome(UserChange.deletion("node-1"))).isEmpty();
    }

    @Test
    void changeThatDependsOnAReplacedPasswordIsRejected() {
        var algorithm = ScramAlgorithm.SHA_256;
        var first = user("alice", UserChange.Kind.CREATE, 1, algorithm);
        var _ = outcome(first);
        var _ = outcome(user("alice", UserChange.Kind.REPLACE, 2, algorithm));
        var late =
                new UserChange(
                        "alice",
                        UserChange.Kind.REPLACE,
                        user("alice", UserChange.Kind.REPLACE, 3, algorithm).set(),
                        new TreeSet<>(),
                        UserChange.saltOf(first.set().firstEntry().getValue()));

        assertThat(outcome(late)).contains("has just been changed");
    }

    @Test
    void retriedCreationSucceedsButAnotherCreationFails() {
        var creation = user("alice", UserChange.Kind.CREATE, 1, ScramAlgorithm.values());
        assertThat(outcome(creation)).isEmpty();

        assertThat(outcome(creation)).isEmpty();
        assertThat(records).isEmpty();
        assertThat(outcome(user("alice", UserChange.Kind.CREATE, 2, ScramAlgorithm.values())))
                .startsWith("USER_EXISTS");
        assertThat(outcome(user("bob", UserChange.Kind.REPLACE, 2, ScramAlgorithm.values())))
                .startsWith("UNKNOWN_USER");
    }

    @Test
    void onlyReplacementRemovesVerifiersOfOtherMechanisms() {
        outcome(user("alice", UserChange.Kind.ALTER, 1, ScramAlgorithm.SHA_256));
        outcome(user("alice", UserChange.Kind.ALTER, 2, ScramAlgorithm.SHA_512));
        assertThat(image.security().credentialsOf("alice")).hasSize(2);

        outcome(user("alice", UserChange.Kind.REPLACE, 3, ScramAlgorithm.SHA_512));
        assertThat(image.security().credentialsOf("alice"))
                .containsOnlyKeys(ScramAlgorithm.SHA_512);

        assertThat(
                        outcome(
                                new UserChange(
                                        "alice",
                                        UserChange.Kind.ALTER,
                                        new TreeMap<>(),
                                        new TreeSet<>(List.of(ScramAlgorithm.values())))))
                .startsWith("UNKNOWN_USER")
                .contains("SCRAM-SHA-256");
        assertThat(records).isEmpty();
        assertThat(outcome(UserChange.deletion("alice"))).isEmpty();
        assertThat(image.security()).isEqualTo(SecurityImage.EMPTY);
    }

    @Test
    void rejectsReservedAndMalformedUserNames() {
        assertThat(
                        List.of(
                                "anonymous",
                                "ANONYMOUS",
                                "*",
                                "",
                                " alice",
                                "a\nb",
                                "a\ud800",
                                "x".repeat(256)))
                .allSatisfy(
                        name ->
                                assertThat(
                                                outcome(
                                                        user(
                                                                name,
                                                                UserChange.Kind.CREATE,
                                                                1,
                                                                ScramAlgorithm.SHA_256)))
                                        .startsWith("INVALID_SECURITY_CHANGE"));
        assertThat(outcome(user("CN=Zoë,O=a:b", UserChange.Kind.CREATE, 1, ScramAlgorithm.SHA_256)))
                .isEmpty();
    }

    @Test
    void rejectsAclsThatCannotMatchAndKeepsTheOthers() {
        var valid =
                acl(
                        AclResourceType.TOPIC,
                        AclPatternType.LITERAL,
                        "*",
                        "User:*",
                        AclPermission.ALLOW);

        var outcomes =
                outcomes(
                        new SecurityCommand.CreateAcls(
                                List.of(
                                        acl(
                                                AclResourceType.TOPIC,
                                                AclPatternType.PREFIXED,
                                                "*",
                                                "User:alice",
                                                AclPermission.DENY),
                                        topic("company.*.dev", AclPermission.DENY),
                                        topic("a,b", AclPermission.DENY),
                                        acl(
                                                AclResourceType.CLUSTER,
                                                AclPatternType.LITERAL,
                                                "weir",
                                                "User:alice",
                                                AclPermission.DENY),
                                        acl(
                                                AclResourceType.GROUP,
                                                AclPatternType.LITERAL,
                                                "g",
                                                "user:alice",
                                                AclPermission.DENY),
                                        acl(
                                                AclResourceType.GROUP,
                                                AclPatternType.LITERAL,
                                                "g",
                                                "User:ANONYMOUS",
                                                AclPermission.ALLOW),
                                        valid,
                                        valid)));

        var expected =
                List.of(
                        "use the literal name '*'",
                        "or a prefixed name",
                        "no topic can match",
                        "kafka-cluster",
                        "User:NAME",
                        "reserved");
        IntStream.range(0, expected.size())
                .forEach(i -> assertThat(outcomes.get(i)).contains(expected.get(i)));
        assertThat(outcomes).endsWith("", "");
        assertThat(records).containsExactly(new SecurityRecord.AclCreated(valid));
    }

    @Test
    void largeDeletionRemovesAclsThatDenyLast() {
        var denial = topic("a", AclPermission.DENY);
        apply(new SecurityCommand.CreateAcls(List.of(denial)));
        image =
                image.with(
                        items(
                                SecurityDecider.MAX_DELETED_ACLS,
                                i ->
                                        new SecurityRecord.AclCreated(
                                                topic("t" + i, AclPermission.ALLOW))));
        var deletion = new SecurityCommand.DeleteAcls(List.of(AclFilter.ANY, AclFilter.of(denial)));

        assertThat(((CommandResult.AclsDeleted) apply(deletion)).hasMore()).isTrue();
        assertThat(image.security().acls()).containsExactly(denial);
        assertThat(apply(deletion))
                .isEqualTo(new CommandResult.AclsDeleted(List.of(denial), false));
    }

    @Test
    void quotasAreValidatedAndUnchangedValuesWriteNothing() {
        var set = List.of(quota(ALICE, Optional.of(1e6), QuotaKey.PRODUCER_BYTE_RATE));
        apply(new SecurityCommand.AlterQuotas(set, true));
        assertThat(records).isEmpty();
        apply(new SecurityCommand.AlterQuotas(set, false));
        assertThat(records).hasSize(1);
        apply(new SecurityCommand.AlterQuotas(set, false));
        assertThat(records).isEmpty();

        var invalid =
                Stream.of(0.0, -1.0, 1.5, 1e19, Double.NaN, Double.POSITIVE_INFINITY)
                        .map(value -> quota(ALICE, Optional.of(value), QuotaKey.PRODUCER_BYTE_RATE))
                        .toList();
        assertThat(outcomes(new SecurityCommand.AlterQuotas(invalid, false)))
                .allMatch(outcome -> outcome.startsWith("INVALID"));

        apply(
                new SecurityCommand.AlterQuotas(
                        List.of(quota(ALICE, Optional.empty(), QuotaKey.values())), false));
        assertThat(image.security()).isEqualTo(SecurityImage.EMPTY);
    }

    @Test
    void storesRequestQuotasAndWritesEachBlockOnce() {
        var block = new SecurityCommand.AlterBlockedUsers(List.of("alice"), true);
        var quotas =
                new SecurityCommand.AlterQuotas(
                        List.of(
                                quota(ALICE, Optional.of(0.5), QuotaKey.REQUEST_PERCENTAGE),
                                quota(ALICE, Optional.of(0.5), QuotaKey.CONTROLLER_MUTATION_RATE),
                                quota(
                                        QuotaEntity.ofIp(QuotaEntity.DEFAULT),
                                        Optional.of(5.0),
                                        QuotaKey.CONNECTION_CREATION_RATE)),
                        false);

        assertThat(outcomes(quotas)).containsOnly("");
        assertThat(outcomes(block)).containsOnly("");
        assertThat(records).containsExactly(new SecurityRecord.UserBlocked("alice"));
        assertThat(outcomes(block)).containsOnly("");
        assertThat(records).isEmpty();
        apply(new SecurityCommand.AlterBlockedUsers(List.of("alice", "bob"), false));
        assertThat(records).containsExactly(new SecurityRecord.UserUnblocked("alice"));
    }

    @Test
    void largestCommandsFitIntoOneBatch() {
        IntFunction<String> name =
                i -> "€".repeat(SecurityValidator.MAX_NAME_LENGTH - 1) + (char) (0x4e00 + i);
        var commands =
                List.of(
                        new SecurityCommand.CreateAcls(
                                items(
                                        SecurityCommand.MAX_ACLS,
                                        i ->
                                                new Acl(
                                                        AclResourceType.TRANSACTIONAL_ID,
                                                        AclPatternType.PREFIXED,
                                                        name.apply(i),
                                                        "User:" + name.apply(i),
                                                        "ffff:".repeat(7) + "ffff",
                                                        AclOperation.DESCRIBE_CONFIGS,
                                                        AclPermission.ALLOW))),
                        new SecurityCommand.AlterUsers(
                                items(
                                        SecurityCommand.MAX_ITEMS,
                                        i ->
                                                user(
                                                        name.apply(i),
                                                        UserChange.Kind.CREATE,
                                                        i,
                                                        ScramAlgorithm.values()))),
                        new SecurityCommand.AlterQuotas(
                                items(
                                        SecurityCommand.MAX_ITEMS,
                                        i ->
                                                quota(
                                                        new QuotaEntity(
                                                                new QuotaEntity.Named(
                                                                        name.apply(i)),
                                                                new QuotaEntity.Named(
                                                                        name.apply(i))),
                                                        Optional.of(1.0),
                                                        QuotaKey.PRODUCER_BYTE_RATE,
                                                        QuotaKey.CONSUMER_BYTE_RATE,
                                                        QuotaKey.REQUEST_PERCENTAGE,
                                                        QuotaKey.CONTROLLER_MUTATION_RATE)),
                                false));
        var author = new MetadataChangeAuthor(name.apply(0), name.apply(0), name.apply(0));

        for (var command : commands) {
            assertThat(outcomes(command)).containsOnly("");
            assertThat(
                            MetadataBatchCodec.encode(
                                            new MetadataBatch(1, 1, records, Optional.of(author)))
                                    .length)
                    .isLessThan(MetadataBatch.MAX_BYTES);
        }
    }

    @Test
    void fullClusterRejectsOnlyNewAcls() {
        image =
                image.with(
                        items(
                                SecurityImage.MAX_ENTRIES,
                                i ->
                                        new SecurityRecord.AclCreated(
                                                topic("t" + i, AclPermission.ALLOW))));

        var outcomes =
                outcomes(
                        new SecurityCommand.CreateAcls(
                                List.of(
                                        topic("t0", AclPermission.ALLOW),
                                        topic("new", AclPermission.ALLOW))));

        assertThat(outcomes.getFirst()).isEmpty();
        assertThat(outcomes.getLast()).startsWith("SECURITY_LIMIT_EXCEEDED");
    }

    @Test
    void unchangedCollectionsKeepTheirIdentityAndSurviveRecovery() {
        apply(new SecurityCommand.CreateAcls(List.of(topic("t", AclPermission.ALLOW))));
        var acls = image.security().acls();

        outcome(user("alice", UserChange.Kind.CREATE, 1, ScramAlgorithm.values()));

        assertThat(image.security().acls()).isSameAs(acls);
        assertThat(RecoveredImage.of(image, new UUID(1, 1)).security()).isSameAs(image.security());
        assertThat(records.toString()).contains("verifier=ScramVerifier[iterations=4096]]");
    }

    private static <T> List<T> items(int count, IntFunction<T> item) {
        return IntStream.range(0, count).mapToObj(item).toList();
    }
}
