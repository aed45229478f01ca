// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.argument;

import static dev.weir.common.security.Acl.USER_PREFIX;

import picocli.CommandLine.ITypeConverter;

/// Parses a user's name, which may be written as a principal, `User:NAME`, as in `weir acl`.
public final class UserNameConverter implements ITypeConverter<String> {
    @Override
    public String convert(String text) {
        return text.startsWith(USER_PREFIX) ? text.substring(USER_PREFIX.length()) : text;
    }
}
