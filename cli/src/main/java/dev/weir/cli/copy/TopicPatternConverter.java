// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.copy;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/// Rejects a malformed pattern of `--topic` or `--exclude`, which would otherwise match no topic.
public final class TopicPatternConverter implements ITypeConverter<String> {
    @Override
    public String convert(String pattern) {
        try {
            return TopicFilter.requireValid(pattern);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(e.getMessage());
        }
    }
}
