// SPDX-License-Identifier: Apache-2.0
package dev.weir.common;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;

import org.junit.jupiter.api.Test;

/// Checks that `dev.weir.common` depends only on basic JDK packages and nullness annotations.
class ArchitectureTest {

    @Test
    void dependsOnlyOnValueTypesOfTheJdk() {
        classes()
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "dev.weir.common",
                        "java.lang..",
                        "java.util",
                        "java.util.function",
                        "org.jspecify.annotations")
                .because("every server module and every pure core may use these types")
                .check(
                        new ClassFileImporter()
                                .withImportOption(new ImportOption.DoNotIncludeTests())
                                .importPackages("dev.weir.common"));
    }
}
