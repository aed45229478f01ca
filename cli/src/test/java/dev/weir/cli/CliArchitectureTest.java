// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Checks the dependencies of the `cli` module with ArchUnit: it must not use server code or have
/// package cycles, and only its migration code may use Kafka's library.
@Tag("long")
class CliArchitectureTest {

    private static final JavaClasses CLASSES =
            new ClassFileImporter()
                    .withImportOption(new ImportOption.DoNotIncludeTests())
                    .importPackages("dev.weir.cli");

    @Test
    void doesNotDependOnServer() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "dev.weir.broker..",
                        "dev.weir.log..",
                        "dev.weir.metadata..",
                        "dev.weir.replica..")
                .because("a remote command reaches a cluster only through the client")
                .check(CLASSES);
    }

    @Test
    void onlyMigrationUsesKafkasLibrary() {
        noClasses()
                .that()
                .resideOutsideOfPackage("dev.weir.cli.migrate")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("org.apache.kafka..")
                .check(CLASSES);
    }

    @Test
    void packagesHaveNoCycle() {
        slices().matching("dev.weir.cli.(**)").should().beFreeOfCycles().check(CLASSES);
    }
}
