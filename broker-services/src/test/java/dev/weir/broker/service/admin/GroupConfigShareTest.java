// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.MetadataRecord;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;

/// Tests that the limit on consumer groups with their own configuration is divided among users.
class GroupConfigShareTest {

    private static final Principal HEAVY = new Principal.User("heavy");

    private final CompletableFuture<String> commit = new CompletableFuture<>();

    /// Each user may alter the groups that begin with its name.
    private final GroupConfigShare share =
            new GroupConfigShare(
                    new AccessControl(
                            (caller, action) ->
                                    action.resource() instanceof Resource.Group(var name)
                                            && name.startsWith(caller.principal().name())));

    @Test
    void rejectsOnlyTheUserWhoseGroupsHaveReachedTheirShare() {
        var records = new ArrayList<MetadataRecord>();
        for (int i = 0; i < 8_000; i++) {
            var key = GroupConfigKeys.SESSION_TIMEOUT_MS.name();
            records.add(new ConfigSet(new ConfigScope.Group("heavy-" + i), key, "10000"));
        }
        var image = ClusterImage.EMPTY.with(records);

        assertThatThrownBy(() -> add(image, HEAVY))
                .hasMessageContainingAll("8000 groups", "their share of 10000");
        assertThatCode(
                        () -> {
                            add(ClusterImage.EMPTY, HEAVY);
                            add(image, new Principal.User("anna"));
                            add(image, new Principal.SuperUser("heavy"));
                        })
                .doesNotThrowAnyException();
    }

    @Test
    void countsTheChangesThatAreNotCommittedYet() {
        for (int i = 0; i < 8_000; i++) {
            add(ClusterImage.EMPTY, HEAVY);
        }

        assertThatThrownBy(() -> add(ClusterImage.EMPTY, HEAVY)).hasMessageContaining("share");
        commit.complete("done");
        assertThatCode(() -> add(ClusterImage.EMPTY, HEAVY)).doesNotThrowAnyException();
    }

    private void add(ClusterImage image, Principal principal) {
        var caller =
                RequestContext.ofConnection(principal, "grpc", null, RequestContext.Source.CLIENT);
        var _ = share.addGroup(image, caller, () -> commit);
    }
}
