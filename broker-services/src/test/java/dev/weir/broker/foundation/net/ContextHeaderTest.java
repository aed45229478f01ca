// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;

import dev.weir.api.internal.v1.CallerContext;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestContext.Source;
import dev.weir.common.limits.ResourceOwner;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;

/// Tests the header that carries a request's context between nodes.
class ContextHeaderTest {

    private static RequestContext forward(RequestContext caller) {
        return ContextHeader.decode(
                ContextHeader.encode(caller, 1_000), Source.OTHER_NODE, -50_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"10.1.2.3", "2001:db8:0:0:0:0:0:7"})
    void carriesWholeContextAndTranslatesDeadlineToReceiversClock(String host) {
        var address = new InetSocketAddress(InetAddress.ofLiteral(host), 40_000);
        var user = new Principal.User("CN=Zoë,OU=a=b");

        var received = forward(new RequestContext(user, "kafka", address, 3_500, Source.CLIENT));

        assertThat(received)
                .isEqualTo(new RequestContext(user, "kafka", address, -47_500, Source.OTHER_NODE));
        assertThat(received.host()).isEqualTo(host);
    }

    @Test
    void callerWithoutCredentialsKeepsItsOwner() {
        var address = new InetSocketAddress(InetAddress.ofLiteral("10.1.2.3"), 40_000);
        var caller =
                RequestContext.ofConnection(Principal.ANONYMOUS, "kafka", address, Source.CLIENT)
                        .withClientId("reports");

        assertThat(forward(caller).owner()).isEqualTo(ResourceOwner.address("10.1.2.3", "reports"));
    }

    @Test
    void userCannotBecomeNodeByName() {
        var node = RequestContext.ofNode(3);
        var user =
                RequestContext.ofConnection(
                        new Principal.User(node.principal().name()), "grpc", null, Source.CLIENT);

        assertThat(forward(node).principal()).isEqualTo(new Principal.Node(3));
        assertThat(forward(user).principal()).isInstanceOf(Principal.User.class);
        assertThat(forward(user).deadlineMs()).isEqualTo(RequestContext.NO_DEADLINE);
        assertThat(forward(user).host()).isEmpty();
    }

    @Test
    void rejectsMalformedValues() {
        var user = CallerContext.newBuilder().setUser("anna").build();
        var address = ByteString.copyFrom(new byte[4]);
        var values =
                List.of(
                        new byte[0],
                        new byte[] {(byte) 0xff},
                        user.toBuilder().setAddress(address.substring(1)).build().toByteArray(),
                        user.toBuilder().setAddress(address).setPort(70_000).build().toByteArray());

        for (var value : values) {
            assertThatThrownBy(() -> ContextHeader.decode(value, Source.OTHER_NODE, 0))
                    .isInstanceOf(ApiException.class)
                    .hasMessageContaining("weir-context-bin");
        }
    }
}
