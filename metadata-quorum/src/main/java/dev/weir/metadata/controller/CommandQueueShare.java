// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.record.MetadataChangeAuthor;

/// Keeps one user from filling the controller's command queue, so that room remains for other users
/// and for the nodes' own commands. [FairShare] decides how many queued commands each user may
/// have. The count includes all of a user's commands, whichever nodes forwarded them.
///
/// Thread-safe.
final class CommandQueueShare {

    @GuardedBy("this")
    private final FairShare share = new FairShare(ControllerEventLoop.MAX_QUEUED_COMMANDS);

    /// Counts a command until its [#release], unless its author has too many.
    synchronized boolean tryAcquire(MetadataChangeAuthor author) {
        var owner = ownerOf(author);
        if (!share.admits(owner, 1)) {
            return false;
        }
        share.add(owner, 1);
        return true;
    }

    synchronized void release(MetadataChangeAuthor author) {
        share.add(ownerOf(author), -1);
    }

    static ResourceOwner ownerOf(MetadataChangeAuthor author) {
        return author.isAuthenticatedUser()
                ? ResourceOwner.user(author.principal())
                : ResourceOwner.address(author.host(), "");
    }
}
