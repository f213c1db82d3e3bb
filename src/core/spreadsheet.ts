/**
 * Keeps a cell of a CSV file from becoming a formula. Even between quotes a spreadsheet reads `=1+1` as one; an apostrophe
 * prevents that. Where the semicolon is the separator, as in Spanish, a cell can also begin after one.
 */
export const escapeFormulas = (text: string): string => text.replace(/(^|;)(?=[\s"]*[=+@-])/g, "$1'")

export const quoteCell = (text: string): string => `"${text.replaceAll('"', '""')}"`
