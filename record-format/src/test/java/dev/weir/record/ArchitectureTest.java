// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Enforces the dependency rules of the record format module with ArchUnit.
@Tag("long")
class ArchitectureTest {

    private static final JavaClasses CLASSES =
            new ClassFileImporter()
                    .withImportOption(new ImportOption.DoNotIncludeTests())
                    .importPackages("dev.weir");

    @Test
    void dependsOnlyOnJdkAndCodecLibraries() {
        classes()
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "dev.weir.record",
                        "java..",
                        "org.jspecify.annotations",
                        "com.google.errorprone.annotations.concurrent",
                        "org.xerial.snappy",
                        "net.jpountz..",
                        "com.github.luben.zstd")
                .because(
                        "the client, the log and replication share this format, so it must not"
                                + " depend on any of them")
                .check(CLASSES);
    }

    @Test
    void onlyTwoClassesUseCodecLibraries() {
        noClasses()
                .that()
                .haveNameNotMatching(".*\\.(Codecs|SnappyFraming)(\\$.*)?")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("org.xerial.snappy", "net.jpountz..", "com.github.luben.zstd")
                .check(CLASSES);
    }

    @Test
    void usesNoFilesThreadsOrClocks() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "java.nio.file", "java.net", "java.util.concurrent..", "java.time")
                .check(CLASSES);
    }
}
