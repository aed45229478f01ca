// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import org.apache.kafka.common.protocol.ApiMessage;

import java.lang.reflect.Method;
import java.util.Optional;

/// Sets `throttle_time_ms` in a response of any API. Kafka's message classes have no common
/// interface for that field. Thread-safe.
final class ThrottleTimeField {

    private record Accessors(Method get, Method set) {}

    private static final ClassValue<Optional<Accessors>> ACCESSORS =
            new ClassValue<>() {
                @Override
                protected Optional<Accessors> computeValue(Class<?> type) {
                    try {
                        return Optional.of(
                                new Accessors(
                                        type.getMethod("throttleTimeMs"),
                                        type.getMethod("setThrottleTimeMs", int.class)));
                    } catch (NoSuchMethodException _) {
                        return Optional.empty();
                    }
                }
            };

    private ThrottleTimeField() {}

    /// Raises the field to `delayMs`, if the response has it. Versions without the field omit it.
    static void raise(ApiMessage response, long delayMs) {
        var field = delayMs <= 0 ? null : ACCESSORS.get(response.getClass()).orElse(null);
        try {
            if (field != null && (int) field.get().invoke(response) < delayMs) {
                field.set().invoke(response, (int) delayMs);
            }
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("cannot set throttle_time_ms of " + response.getClass(), e);
        }
    }
}
