// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.Assignor;

import org.junit.jupiter.api.Test;

/// Tests the assignor names that `weir group` prints.
class AssignorNameTest {

    /// A response has an enum value that the client does not know (unitycatalog/unitycatalog 1177).
    @Test
    void assignorOfNewerNodeIsShownAsUnknown() {
        assertThat(GroupCommand.assignorName(Assignor.UNRECOGNIZED)).isEqualTo("unknown");
        assertThat(GroupCommand.assignorName(Assignor.ASSIGNOR_UNSPECIFIED)).isEqualTo("sticky");
    }
}
