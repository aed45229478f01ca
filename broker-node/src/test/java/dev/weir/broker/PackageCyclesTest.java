// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;

import org.junit.jupiter.api.Test;

import java.util.regex.Pattern;

/// Forbids dependency cycles between the packages of this module and of the modules that it uses. A
/// subpackage counts as a separate package.
class PackageCyclesTest {

    /// The classes that are generated from `.proto` files, which are large and slow to import.
    private static final Pattern GENERATED = Pattern.compile(".*/dev/weir/.*/v1/[^/]*");

    @Test
    void packagesHaveNoCycle() {
        var classes =
                new ClassFileImporter()
                        .withImportOption(new ImportOption.DoNotIncludeTests())
                        .withImportOption(location -> !location.contains("-tests.jar"))
                        .withImportOption(location -> !location.matches(GENERATED))
                        .importPackages("dev.weir");

        slices().matching("dev.weir.(**)").should().beFreeOfCycles().check(classes);
    }
}
