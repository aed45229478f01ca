// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Enforces the dependency rules of the client's packages with ArchUnit.
@Tag("long")
class ClientArchitectureTest {

    private static final JavaClasses CLASSES =
            new ClassFileImporter()
                    .withImportOption(new ImportOption.DoNotIncludeTests())
                    .importPackages("dev.weir.client");

    @Test
    void topPackageHoldsOnlyPublicTypes() {
        classes()
                .that()
                .resideInAPackage("dev.weir.client")
                .and()
                .areTopLevelClasses()
                .and()
                .doNotHaveSimpleName("package-info")
                .should()
                .bePublic()
                .check(CLASSES);
    }

    @Test
    void apiDoesNotDependOnTheImplementation() {
        noClasses()
                .that()
                .resideInAnyPackage("dev.weir.client", "..client.net", "..client.tls")
                .should()
                .dependOnClassesThat(
                        resideInAnyPackage("..client.internal..")
                                .and(not(resideInAnyPackage("..internal.stats"))))
                .check(CLASSES);
    }

    @Test
    void apiSignaturesHaveNoTypesOfSubpackages() {
        var types =
                CLASSES.stream()
                        .filter(
                                type ->
                                        type.getPackageName().equals("dev.weir.client")
                                                && isPublic(type))
                        .flatMap(type -> type.getMembers().stream())
                        .filter(member -> member.getModifiers().contains(JavaModifier.PUBLIC))
                        .flatMap(member -> member.getAllInvolvedRawTypes().stream());

        assertThat(types)
                .isNotEmpty()
                .noneMatch(type -> type.getPackageName().startsWith("dev.weir.client."));
    }

    @Test
    void packagesHaveNoCycles() {
        slices().matching("dev.weir.(**)").should().beFreeOfCycles().check(CLASSES);
    }

    @Test
    void coreHasNoIoClockOrThreadDependencies() {
        classes()
                .that()
                .resideInAPackage("dev.weir.client..core")
                .should()
                .onlyDependOnClassesThat(
                        resideInAnyPackage(
                                        "dev.weir.client..core",
                                        "dev.weir.record",
                                        "java.lang..",
                                        "java.nio",
                                        "java.util",
                                        "java.util.stream",
                                        "java.util.function",
                                        "org.jspecify.annotations")
                                .or(equivalentTo(TopicPartition.class)))
                .because("it runs unchanged in the simulator: no network, clock, thread or lock")
                .check(CLASSES);
        noClasses()
                .that()
                .resideInAPackage("dev.weir.client..core")
                .should()
                .dependOnClassesThat()
                .haveFullyQualifiedName("java.util.Random")
                .orShould()
                .dependOnClassesThat()
                .haveFullyQualifiedName("java.lang.Thread")
                .orShould()
                .callMethod(System.class, "nanoTime")
                .orShould()
                .callMethod(System.class, "currentTimeMillis")
                .check(CLASSES);
    }

    @Test
    void clientDoesNotDependOnServerPackages() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "dev.weir.broker..",
                        "dev.weir.common",
                        "dev.weir.log..",
                        "dev.weir.metadata..",
                        "dev.weir.internal..")
                .check(CLASSES);
    }

    @Test
    void onlyTransportDependsOnNetty() {
        noClasses()
                .that()
                .doNotHaveSimpleName("NettyChannelFactory")
                .and()
                .resideOutsideOfPackage("dev.weir.client.net")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.netty..", "io.grpc.netty..")
                .check(CLASSES);
    }

    @Test
    void onlyClientMetricsDependsOnMicrometer() {
        noClasses()
                .that()
                .haveNameNotMatching(".*\\.ClientMetrics(\\$.*)?")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("io.micrometer..")
                .check(CLASSES);
    }

    @Test
    void resultTypesCanGainFields() {
        Class<?>[] createdByApplications = {
            ConfigResource.class,
            ConnectionConfig.class,
            ConsumerConfig.class,
            NewTopic.class,
            ProducerConfig.class,
            ProducerRecord.class,
            ClientProfile.class,
            ReaderConfig.class,
            StartPosition.class,
            TlsConfig.class,
            TopicChange.class,
            TopicPartition.class,
            TransactionConfig.class,
            TypedTopic.class,
            WorkerConfig.class
        };
        noClasses()
                .that()
                .resideInAPackage("dev.weir.client")
                .and(describe("are accessible to applications", ClientArchitectureTest::isPublic))
                .and()
                .doNotBelongToAnyOf(createdByApplications)
                .should()
                .beRecords()
                .because("a new component breaks constructor calls and record patterns")
                .check(CLASSES);
        classes()
                .that()
                .areRecords()
                .and()
                .haveSimpleNameEndingWith("Impl")
                .should()
                .notBePublic()
                .check(CLASSES);
    }

    private static boolean isPublic(JavaClass type) {
        return type.getModifiers().contains(JavaModifier.PUBLIC)
                && type.getEnclosingClass().map(ClientArchitectureTest::isPublic).orElse(true);
    }
}
