// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;

import org.junit.jupiter.api.Test;

import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.util.Set;
import java.util.stream.Stream;

/// Checks that admin methods return protobuf responses, so that a new field of a response needs no
/// change in the client (ADR 0055).
class AdminResultTypesTest {

    private static final Set<Class<?>> ADMIN_TYPES =
            Set.of(
                    Admin.class,
                    ReassignmentAdmin.class,
                    SecurityAdmin.class,
                    ShareGroupAdmin.class);

    /// The methods that read all pages of a list.
    private static final Set<String> PAGED =
            Set.of(
                    "listAcls",
                    "listBlockedUsers",
                    "listOpenTransactions",
                    "listQuotas",
                    "listTransactions",
                    "listUsers");

    /// The methods that have no unary RPC of their own.
    private static final Set<String> WITHOUT_RESPONSE =
            Set.of("partitionsFor", "resetOffsets", "shiftOffsets", "watchMetadata");

    /// The methods whose response has only errors, which they throw.
    private static final Set<String> THROWING = Set.of("resetShareOffsets", "deleteShareOffsets");

    @Test
    void singleCallsReturnTheWholeResponse() {
        assertThat(operations())
                .filteredOn(method -> !PAGED.contains(method.getName()))
                .filteredOn(method -> !WITHOUT_RESPONSE.contains(method.getName()))
                .filteredOn(method -> !THROWING.contains(method.getName()))
                .isNotEmpty()
                .allSatisfy(
                        method ->
                                assertThat(method.getReturnType().getName())
                                        .startsWith("dev.weir.api.v1.")
                                        .endsWith("Response"));
    }

    @Test
    void pagedCallsReturnTheElementsOfTheirResponses() {
        assertThat(operations())
                .filteredOn(method -> PAGED.contains(method.getName()))
                .isNotEmpty()
                .allMatch(AdminResultTypesTest::hasProtobufElements);
    }

    private static boolean hasProtobufElements(Method method) {
        return method.getGenericReturnType() instanceof ParameterizedType list
                && list.getActualTypeArguments()[0] instanceof Class<?> element
                && (element == String.class || Message.class.isAssignableFrom(element));
    }

    private static Stream<Method> operations() {
        return ADMIN_TYPES.stream()
                .flatMap(type -> Stream.of(type.getMethods()))
                .filter(method -> method.getDeclaringClass() != Object.class)
                .filter(method -> !ADMIN_TYPES.contains(method.getReturnType()));
    }
}
