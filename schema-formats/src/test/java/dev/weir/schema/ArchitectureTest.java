// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;

import dev.weir.common.StableConstants;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.List;

/// Enforces the dependency rules of the schema formats with ArchUnit.
@Tag("long")
class ArchitectureTest {

    private static final JavaClasses CLASSES =
            new ClassFileImporter()
                    .withImportOption(new ImportOption.DoNotIncludeTests())
                    .importPackages("dev.weir.schema");

    @Test
    void apiDependsOnlyOnJdk() {
        classes()
                .that()
                .resideInAPackage("dev.weir.schema")
                .should()
                .onlyDependOnClassesThat(
                        resideInAnyPackage("dev.weir.schema", "java..", "org.jspecify.annotations")
                                .or(equivalentTo(StableConstants.class)))
                .because("a node without schemas must not load the libraries of the formats")
                .check(CLASSES);
    }

    @Test
    void onlyParserDependsOnFormats() {
        for (String format : List.of("avro", "protobuf", "json")) {
            String formatPackage = "dev.weir.schema." + format + "..";
            noClasses()
                    .that()
                    .resideOutsideOfPackages(formatPackage, "dev.weir.schema.parser")
                    .should()
                    .dependOnClassesThat()
                    .resideInAPackage(formatPackage)
                    .because("each format is loaded on its first use")
                    .check(CLASSES);
        }
    }

    @Test
    void nothingAccessesNetworkOrFiles() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "java.net.http..",
                        "javax.net..",
                        "java.nio.channels..",
                        "java.nio.file..",
                        "dev.weir.file..")
                .orShould()
                .dependOnClassesThat()
                .haveNameMatching("java\\.net\\.(URL|.*Connection|.*Socket.*|Inet.*)")
                .orShould()
                .dependOnClassesThat()
                .haveNameMatching("(java\\.io|okio)\\.(RandomAccess)?File.*")
                .because("a client's schema must not make a node open a URL or a file")
                .check(CLASSES);
    }
}
