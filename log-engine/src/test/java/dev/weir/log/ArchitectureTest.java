// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Enforces the dependency rules of the log engine and its packages with ArchUnit.
@Tag("long")
class ArchitectureTest {

    /// The package of `LogException`, which every other package may use.
    private static final String ERRORS = "dev.weir.log.error";

    private static final JavaClasses CLASSES =
            new ClassFileImporter()
                    .withImportOption(new ImportOption.DoNotIncludeTests())
                    .importPackages("dev.weir.log");

    @Test
    void dependsOnlyOnJdkAndRecordFormat() {
        classes()
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "dev.weir.common..",
                        "dev.weir.diskspace",
                        "dev.weir.log..",
                        "dev.weir.record..",
                        "java..",
                        "org.jspecify.annotations",
                        "com.google.errorprone.annotations.concurrent",
                        "org.slf4j..")
                .because(
                        "the log must not depend on networking, cluster state, protobuf or a"
                                + " metrics library")
                .check(CLASSES);
    }

    @Test
    void accessesFilesOnlyThroughDiskInterface() {
        noClasses()
                .that()
                .resideOutsideOfPackage("dev.weir.log.disk")
                .and()
                .doNotHaveSimpleName("BootId")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("java.nio.channels..", "java.io")
                .orShould()
                .dependOnClassesThat()
                .haveFullyQualifiedName("java.nio.file.Files")
                .because("crash tests cover only I/O that goes through the simulated disk")
                .check(CLASSES);
    }

    @Test
    void doesNotReadSystemClock() {
        noClasses()
                .should()
                .callMethod(System.class, "currentTimeMillis")
                .orShould()
                .callMethod(System.class, "nanoTime")
                .orShould()
                .dependOnClassesThat()
                .resideInAPackage("java.time..")
                .because("the current time is passed as an argument")
                .check(CLASSES);
    }

    @Test
    void diskPackageHasNoUpwardDependencies() {
        assertOnlyDependsOn(
                "dev.weir.log.disk",
                "dev.weir.diskspace",
                "java..",
                "org.jspecify.annotations",
                "com.google.errorprone.annotations.concurrent");
    }

    @Test
    void checkpointPackageDependsOnlyOnDisk() {
        assertOnlyDependsOn(
                "dev.weir.log.checkpoint",
                "dev.weir.log.disk",
                "java..",
                "org.jspecify.annotations");
    }

    @Test
    void epochAndProducerPackagesUseNoDiskOrThreads() {
        assertOnlyDependsOn(
                "dev.weir.log.epoch", "java.lang..", "java.nio", "java.util..", "org.jspecify..");
        assertOnlyDependsOn(
                "dev.weir.log.producer",
                "dev.weir.log.checkpoint",
                "dev.weir.record",
                "java.lang..",
                "java.nio",
                "java.util..",
                "org.jspecify..");
        noClasses()
                .that()
                .resideInAnyPackage("dev.weir.log.epoch", "dev.weir.log.producer")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("java.util.concurrent..")
                .check(CLASSES);
    }

    @Test
    void subpackagesDoNotDependOnPartitionLog() {
        noClasses()
                .that()
                .resideOutsideOfPackage("dev.weir.log")
                .should()
                .dependOnClassesThat()
                .haveSimpleNameStartingWith("PartitionLog")
                .orShould()
                .dependOnClassesThat()
                .haveSimpleName("LogDirectory")
                .check(CLASSES);
    }

    private static void assertOnlyDependsOn(String one, String... others) {
        var allowed = new String[others.length + 3];
        allowed[0] = one;
        allowed[1] = ERRORS;
        allowed[2] = "dev.weir.common..";
        System.arraycopy(others, 0, allowed, 3, others.length);
        classes()
                .that()
                .resideInAPackage(one)
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(allowed)
                .check(CLASSES);
    }
}
