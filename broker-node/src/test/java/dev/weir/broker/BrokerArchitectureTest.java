// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;

import org.junit.jupiter.api.Test;

/// Enforces the dependency rules of the broker's packages with ArchUnit.
class BrokerArchitectureTest {

    /// Shared with [PackageDependenciesTest], because importing the classes takes seconds.
    static final JavaClasses CLASSES =
            new ClassFileImporter()
                    .withImportOption(new ImportOption.DoNotIncludeTests())
                    .importPackages("dev.weir.broker");

    @Test
    void corePackagesHaveNoIoDependencies() {
        classes()
                .that()
                .resideInAPackage("dev.weir.broker..core")
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "com.google.re2j",
                        "dev.weir.broker..core",
                        "dev.weir.common",
                        "dev.weir.log.epoch",
                        "dev.weir.log.producer",
                        "dev.weir.metadata.config",
                        "dev.weir.metadata.controller.core",
                        "dev.weir.metadata.image",
                        "dev.weir.metadata.common",
                        "dev.weir.metadata.record",
                        "dev.weir.replica.core",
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
                .resideInAPackage("dev.weir.broker..core")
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
}
