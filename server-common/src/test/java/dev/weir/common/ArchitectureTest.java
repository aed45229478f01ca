// SPDX-License-Identifier: Apache-2.0
package dev.weir.common;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Enforces the dependency rules of the shared packages with ArchUnit.
@Tag("long")
class ArchitectureTest {

    @Test
    void dependsOnlyOnValueTypesOfTheJdk() {
        classes()
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "dev.weir.common..",
                        "java.lang..",
                        "java.util",
                        "java.nio",
                        "java.util.function",
                        "java.util.regex",
                        "java.util.stream",
                        "java.util.zip",
                        "org.jspecify.annotations")
                .because("every server module and every pure core may use these types")
                .check(
                        new ClassFileImporter()
                                .withImportOption(new ImportOption.DoNotIncludeTests())
                                .importPackages("dev.weir.common"));
    }

    @Test
    void regexPackageDependsOnlyOnRe2j() {
        classes()
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "com.google.re2j",
                        "dev.weir.regex",
                        "java.lang..",
                        "java.util",
                        "org.jspecify.annotations")
                .because("pure cores may use this package")
                .check(
                        new ClassFileImporter()
                                .withImportOption(new ImportOption.DoNotIncludeTests())
                                .importPackages("dev.weir.regex"));
    }

    @Test
    void mailboxPackageIsSelfContained() {
        classes()
                .that()
                .resideInAPackage("dev.weir.mailbox")
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "dev.weir.mailbox",
                        "dev.weir.time",
                        "java..",
                        "org.jspecify.annotations",
                        "org.slf4j..")
                .because("the mailbox alone determines which thread owns a partition")
                .check(
                        new ClassFileImporter()
                                .withImportOption(new ImportOption.DoNotIncludeTests())
                                .importPackages("dev.weir.mailbox"));
    }
}
