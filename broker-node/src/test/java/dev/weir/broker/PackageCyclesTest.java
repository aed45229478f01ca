// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Forbids dependency cycles between the packages of this module and of the modules that it uses. A
/// subpackage counts as a separate package.
@Tag("long")
class PackageCyclesTest {

    @Test
    void packagesHaveNoCycle() {
        slices().matching("dev.weir.(**)").should().beFreeOfCycles().check(MainClasses.ALL);
    }
}
