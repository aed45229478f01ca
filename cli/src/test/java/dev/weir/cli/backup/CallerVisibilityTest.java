// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.AclBinding;
import dev.weir.api.v1.AclOperation;
import dev.weir.api.v1.AclPatternType;
import dev.weir.api.v1.AclPermission;
import dev.weir.api.v1.AclResourceType;
import dev.weir.api.v1.WhoAmIResponse;
import dev.weir.cli.copy.TopicFilter;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.stream.Stream;

/// Tests when the backup of a user who is not a super user counts as complete.
class CallerVisibilityTest {
    private static final WhoAmIResponse ANN =
            WhoAmIResponse.newBuilder().setName("ann").setAuthenticated(true).build();

    /// @param text such as `ALLOW:TOPIC:app-*`
    private static AclBinding acl(String text) {
        var parts = text.split(":", -1);
        boolean isPrefixed = parts[2].length() > 1 && parts[2].endsWith("*");
        return AclBinding.newBuilder()
                .setPrincipal("User:ann")
                .setOperation(AclOperation.ACL_OPERATION_DESCRIBE)
                .setPermission(AclPermission.valueOf("ACL_PERMISSION_" + parts[0]))
                .setResourceType(AclResourceType.valueOf("ACL_RESOURCE_TYPE_" + parts[1]))
                .setResourceName(isPrefixed ? parts[2].replace("*", "") : parts[2])
                .setPatternType(
                        isPrefixed
                                ? AclPatternType.ACL_PATTERN_TYPE_PREFIXED
                                : AclPatternType.ACL_PATTERN_TYPE_LITERAL)
                .build();
    }

    private static List<String> words(String text) {
        return Stream.of(text.split(" ")).filter(each -> !each.isEmpty()).toList();
    }

    @ParameterizedTest
    @CsvSource({
        "ALLOW:TOPIC:* ALLOW:GROUP:*, '', '', false",
        "ALLOW:TOPIC:*, '', '', true",
        "ALLOW:TOPIC:app-* ALLOW:GROUP:*, '', '', true",
        "ALLOW:TOPIC:app-*, app-*, '', false",
        "ALLOW:TOPIC:app-a, app-*, '', true",
        "ALLOW:TOPIC:app-a, app-a, '', false",
        "ALLOW:TOPIC:* ALLOW:GROUP:* DENY:TOPIC:hr-*, '', '', true",
        "ALLOW:TOPIC:* ALLOW:GROUP:* DENY:TOPIC:hr-*, '', hr-a, true",
        "ALLOW:TOPIC:* ALLOW:GROUP:* DENY:TOPIC:hr-*, '', hr*, false",
        "ALLOW:TOPIC:* DENY:TOPIC:hr-*, app-*, '', false",
        "ALLOW:TOPIC:* DENY:TOPIC:hr-*, hr-pay*, '', true",
        "unreadable, '', '', true",
        "unreadable, app-*, '', false"
    })
    void reportsSelectedTopicsAndGroupsThatMayBeHidden(
            String acls, String included, String excluded, boolean isHidden) {
        var visibility =
                new CallerVisibility(
                        ANN,
                        acls.equals("unreadable")
                                ? null
                                : words(acls).stream().map(CallerVisibilityTest::acl).toList());

        var hidden = visibility.hiddenFrom(new TopicFilter(words(included), words(excluded)));

        assertThat(hidden.isPresent()).isEqualTo(isHidden);
    }
}
