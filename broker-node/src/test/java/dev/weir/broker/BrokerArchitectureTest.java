// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;

import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.cluster.routing.Route;
import dev.weir.broker.cluster.routing.core.LeaderRetryPolicy;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.net.NodeChannels;
import dev.weir.broker.foundation.net.PeerChannels;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer;

import io.grpc.netty.NettyChannelBuilder;
import io.netty.bootstrap.Bootstrap;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.net.Socket;
import java.nio.channels.SocketChannel;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Enforces the dependency rules of the broker's packages with ArchUnit.
@Tag("long")
class BrokerArchitectureTest {

    static final JavaClasses CLASSES = MainClasses.in("dev.weir.broker..");

    private static final DescribedPredicate<JavaClass> ADAPTERS =
            resideInAnyPackage(
                    "dev.weir.broker.grpc..",
                    "dev.weir.broker.kafka..",
                    "dev.weir.broker.http..",
                    "dev.weir.broker.rest..",
                    "dev.weir.broker.console..");

    /// The codecs of the services, and the transports between nodes.
    private static final String[] WIRE_PACKAGES = {
        "dev.weir.broker..wire",
        "dev.weir.broker.foundation.net",
        "dev.weir.broker.cluster.controller",
        "dev.weir.broker.cluster.replication"
    };

    @Test
    void corePackagesHaveNoIoDependencies() {
        classes()
                .that()
                .resideInAPackage("dev.weir.broker..core")
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "dev.weir.broker..core",
                        "dev.weir.common..",
                        "dev.weir.log.epoch",
                        "dev.weir.log.producer",
                        "dev.weir.metadata.config",
                        "dev.weir.metadata.controller.core",
                        "dev.weir.metadata.image",
                        "dev.weir.metadata.record",
                        "dev.weir.regex",
                        "dev.weir.replica.core..",
                        "java.lang..",
                        "java.nio",
                        "java.util",
                        "java.util.function",
                        "java.util.stream",
                        "org.pcollections",
                        "org.jspecify.annotations")
                .because(
                        "core logic runs unchanged in the simulator, without I/O, threads, locks or"
                                + " buffers")
                .check(CLASSES);
    }

    @Test
    void corePackagesUseNoClockRandomnessOrThreads() {
        noClasses()
                .that()
                .resideInAnyPackage("dev.weir.broker..core", "dev.weir.broker..schema.state")
                .should()
                .callMethod(System.class, "currentTimeMillis")
                .orShould()
                .callMethod(System.class, "nanoTime")
                .orShould()
                .dependOnClassesThat()
                .haveNameMatching(
                        "java\\.(util\\.(Random|SplittableRandom)|lang\\.Math\\$Random.*)")
                .orShould()
                .callMethod(java.util.UUID.class, "randomUUID")
                .orShould()
                .dependOnClassesThat()
                .areAssignableTo(Thread.class)
                .because("core logic must be deterministic")
                .check(CLASSES);
    }

    @Test
    void adaptersDoNotSeeMetadataImage() {
        assertNoAccess(
                ADAPTERS,
                resideInAnyPackage(
                                "dev.weir.metadata.image..",
                                "dev.weir.metadata.history..",
                                "dev.weir.metadata.watch..")
                        .or(equivalentTo(MetadataSource.class)),
                "adapters read metadata through services, which authorize");
    }

    @Test
    void kafkaWireFormatDependsOnNoOtherWeirPackage() {
        var protocol = resideInAPackage("dev.weir.broker.kafka.protocol");
        assertNoAccess(
                protocol,
                resideInAPackage("dev.weir..").and(not(protocol)),
                "the wire format is independent of the handlers and services");
    }

    @Test
    void adaptersDoNotAuthorize() {
        assertNoAccess(
                ADAPTERS,
                belongToAnyOf(AccessControl.class).or(equivalentTo(Authorizer.class)),
                "services authorize");
    }

    @Test
    void adaptersDoNotSeeOtherNodes() {
        assertNoAccess(
                ADAPTERS,
                belongToAnyOf(
                                PeerChannels.class,
                                PeerClient.class,
                                NodeChannels.class,
                                NettyChannelBuilder.class,
                                Bootstrap.class,
                                Socket.class,
                                SocketChannel.class)
                        .or(
                                resideInAnyPackage(
                                        "dev.weir.broker.cluster.controller..",
                                        "dev.weir.broker.cluster.replication..")),
                "only services communicate with other nodes");
    }

    @Test
    void servicesSeeWireMessagesOnlyInCodecs() {
        assertNoAccess(
                not(ADAPTERS)
                        .and(not(resideInAnyPackage("dev.weir.broker", "dev.weir.broker.node..")))
                        .and(not(resideInAnyPackage(WIRE_PACKAGES))),
                resideInAnyPackage(
                                "dev.weir.api..",
                                "com.google.protobuf..",
                                "com.google.rpc..",
                                "io.grpc..",
                                "org.apache.kafka..",
                                "dev.weir.broker.kafka.protocol..")
                        // The library for SCRAM and for the messages of OAUTHBEARER.
                        .and(not(resideInAPackage("org.apache.kafka.common.security.."))),
                "services take and return plain values");
    }

    @Test
    void handlersDoNotSearchKeyedListsOfKafkaMessages() {
        var lookups = CLASSES.stream().flatMap(type -> type.getCodeUnitAccessesFromSelf().stream());
        assertThat(lookups)
                .filteredOn(call -> call.getName().matches("(find|contains|remove|retain)(All)?"))
                .filteredOn(call -> isKeyedByClient(call.getTargetOwner().getName()))
                .as("lookups that are slow for colliding keys; use EntriesByKey or a map")
                .isEmpty();
    }

    private static boolean isKeyedByClient(String type) {
        return type.matches("org\\.apache\\.kafka\\..*Collection")
                && !type.endsWith("$NodeEndpointCollection");
    }

    @Test
    void onlyRouterSearchesForLeaders() {
        assertNoAccess(
                not(belongToAnyOf(LeaderRouter.class, Route.class, LeaderRetryPolicy.class)),
                belongToAnyOf(LeaderRetryPolicy.class),
                "routing exists once");
    }

    /// Asserts that no class in `sources` depends on a class in `targets`, or calls a method that
    /// returns one. ArchUnit does not count the latter as a dependency.
    private static void assertNoAccess(
            DescribedPredicate<JavaClass> sources,
            DescribedPredicate<JavaClass> targets,
            String reason) {
        assertThat(CLASSES.that(sources)).isNotEmpty();
        var violations = new TreeSet<String>();
        for (var source : CLASSES.that(sources)) {
            Stream.of(
                            source.getDirectDependenciesFromSelf().stream()
                                    .map(Dependency::getTargetClass),
                            source.getMethodCallsFromSelf().stream()
                                    .map(call -> call.getTarget().getRawReturnType()),
                            source.getMethodReferencesFromSelf().stream()
                                    .map(reference -> reference.getTarget().getRawReturnType()))
                    .flatMap(types -> types)
                    .filter(targets)
                    .forEach(
                            target ->
                                    violations.add(
                                            source.getName() + " -> " + target.getSimpleName()));
        }
        assertThat(violations).as(reason).isEmpty();
    }

    @Test
    void brokerDoesNotDependOnPartitionReplicaDirectly() {
        noClasses()
                .that()
                .resideInAPackage("dev.weir.broker..")
                .should()
                .dependOnClassesThat()
                .haveFullyQualifiedName("dev.weir.replica.core.ReplicaStateMachine")
                .because(
                        "only the partition's event processor may access the replica state machine")
                .check(CLASSES);
    }

    @Test
    void brokerDoesNotDestroyRecordsItself() {
        var destructive =
                Set.of(
                        "PartitionLog.truncateTo",
                        "PartitionLog.resetTo",
                        "LogDirectory.delete",
                        "LogDirectory.deleteQuarantined",
                        "LogDirectory.install",
                        "QuarantinedLogs.remove");
        var callers =
                CLASSES.stream()
                        .flatMap(type -> type.getCodeUnitAccessesFromSelf().stream())
                        .filter(
                                call ->
                                        destructive.contains(
                                                call.getTargetOwner().getSimpleName()
                                                        + "."
                                                        + call.getName()))
                        .map(call -> call.getOriginOwner().getSimpleName())
                        .distinct();

        assertThat(callers).as("classes that destroy records; see ADR 0044").isEmpty();
    }
}
