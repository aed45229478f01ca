// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.security.Authenticator;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.log.checkpoint.BootId;
import dev.weir.log.disk.Disk;
import dev.weir.metadata.HaltCallback;

/// Starts and stops individual nodes for tests that simulate the machine on which a node runs. The
/// test supplies the disk implementation and the operating system's boot id, by which a node
/// detects a reboot. Such tests use this class instead of [TestCluster].
public final class TestNodeLauncher {

    private TestNodeLauncher() {}

    /// Starts a node without security, and returns once its listeners are open.
    ///
    /// @param disk used for the data directories; the metadata stays on the real file system
    public static BrokerNode launch(
            BrokerConfig config, Disk disk, BootId bootId, HaltCallback halt) {
        return BrokerNode.launch(
                config,
                halt,
                Authenticator.NONE,
                Authorizer.ALLOW_ALL,
                (directory, ports, incarnation) ->
                        TestDataDirectories.open(directory, disk, bootId, ports, incarnation));
    }

    /// Closes a node without notifying the controller or transferring any leadership.
    public static void closeWithoutTransfers(BrokerNode node) {
        node.closeWithoutTransfers();
    }
}
