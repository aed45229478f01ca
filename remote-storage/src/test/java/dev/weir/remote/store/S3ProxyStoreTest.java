// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.remote.store.S3FaultProxy.Action;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;

@Isolated("changes the credentials in the system properties")
class S3ProxyStoreTest extends S3ServerContractTest {

    @Override
    S3Server server() {
        return S3Server.shared();
    }

    @ParameterizedTest
    @CsvSource({
        "PUT,s3:PutObject",
        "GET,s3:GetObject",
        "LIST,s3:ListBucket",
        "DELETE,s3:DeleteObject"
    })
    void probeNamesTheMissingPermission(StoreOperation operation, String permission) {
        var location = server().newLocation();
        try (var proxy = new S3FaultProxy(server());
                var direct = location.open()) {
            proxy.setRule(operation, Action.DENY);
            assertThatThrownBy(() -> StoreProbe.run(proxy.route(location)))
                    .isInstanceOf(ObjectStoreException.AccessDenied.class)
                    .hasMessageContainingAll(location.url(), permission);
            assertThat(direct.list("", Optional.empty()).objects())
                    .hasSize(operation == StoreOperation.DELETE ? 1 : 0);
        }
    }

    @Test
    void repeatsTransfersThatAreCutOff() {
        var content = bytes(100_000);
        try (var proxy = new S3FaultProxy(server());
                var faulty = proxy.route(server().newLocation()).open()) {
            var cut = new Action.Forward(50_000);
            var actions =
                    new ConcurrentLinkedQueue<>(
                            List.of(Action.LOSE_RESPONSE, Action.FORWARD, cut, Action.FORWARD));
            proxy.setRule(_ -> Objects.requireNonNullElse(actions.poll(), cut));
            faulty.put("a", content);
            assertThat(faulty.getRange("a", 0, content.length)).isEqualTo(content);
            assertThatThrownBy(() -> faulty.get("a", content.length))
                    .isInstanceOf(ObjectStoreException.Unavailable.class);
        }
    }
}
