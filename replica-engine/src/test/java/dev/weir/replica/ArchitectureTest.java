// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.Set;

/// Enforces the dependency rules of the replica engine and its packages with ArchUnit.
@Tag("long")
class ArchitectureTest {

    private static final JavaClasses CLASSES =
            new ClassFileImporter()
                    .withImportOption(new ImportOption.DoNotIncludeTests())
                    .importPackages("dev.weir.replica");

    @Test
    void dependsOnlyOnJdkLogAndRecordFormat() {
        classes()
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "dev.weir.replica..",
                        "dev.weir.mailbox",
                        "dev.weir.common..",
                        "dev.weir.diskspace",
                        "dev.weir.time",
                        "dev.weir.log..",
                        "dev.weir.record..",
                        "java..",
                        "org.jspecify.annotations",
                        "com.google.errorprone.annotations.concurrent",
                        "org.slf4j..")
                .because("replication logic must not depend on a wire protocol")
                .check(CLASSES);
    }

    @Test
    void corePackagesUseNoIoOrThreads() {
        classes()
                .that()
                .resideInAPackage("dev.weir.replica..core..")
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "dev.weir.replica..core..",
                        "dev.weir.common..",
                        "dev.weir.log.epoch",
                        "dev.weir.log.producer",
                        "java.lang..",
                        "java.nio",
                        "java.util",
                        "java.util.function",
                        "java.util.stream",
                        "org.jspecify.annotations")
                .because(
                        "the core runs unchanged in the simulator, so it must not use I/O, threads,"
                                + " locks or buffers")
                .check(CLASSES);
    }

    @Test
    void corePackagesUseNoClockOrRandomness() {
        noClasses()
                .that()
                .resideInAPackage("dev.weir.replica..core..")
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
                .because("the same state and event must produce the same effects")
                .check(CLASSES);
    }

    @Test
    void onlyTheRecordDisposerDestroysRecords() {
        var destructive =
                Set.of(
                        "PartitionLog.truncateTo",
                        "PartitionLog.resetTo",
                        "LogDirectory.delete",
                        "LogDirectory.deleteQuarantined",
                        "LogDirectory.install",
                        "QuarantinedLogs.remove",
                        "Disk.delete",
                        "Files.delete",
                        "Files.deleteIfExists",
                        "DiskFile.trimTo");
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

        assertThat(callers)
                .as("classes that destroy records; see ADR 0044")
                .containsExactly("RecordDisposer");
    }
}
