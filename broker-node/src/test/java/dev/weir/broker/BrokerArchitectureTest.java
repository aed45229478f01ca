// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;

import org.junit.jupiter.api.Test;

/// The package rules of this module.
class BrokerArchitectureTest {

    /// Also of [PackageDependenciesTest]: to read them takes seconds.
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
                .because("decisions run unchanged in the simulator: no I/O, thread, lock or buffer")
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
                .because("same state, same event, same effects")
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
                .because("the replica has one owner: the partition's turns")
                .check(CLASSES);
    }
}
