# The format of the console's JavaScript and CSS; see .mvn/format-console.sh.
printWidth: 120
arrowParens: avoid
# Whitespace in the html`...` templates is part of the rendered text.
embeddedLanguageFormatting: "off"
