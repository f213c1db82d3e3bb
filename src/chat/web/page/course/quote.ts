/** Quotes a text, such as a message or a student's name, for a command that the teacher's panel sends. */

/** The command syntax has no escape sequences, so we wrap a text in a kind of quotes that it doesn't contain. */
const quotePairs = ['""', '«»', '“”', '‘’', '``', "''"]

/** Wraps the text in quotes whose closing mark it doesn't contain. If it has them all, replaces its `"` with `”`. */
export function quote(text: string): string {
  const pair = quotePairs.find((marks) => !text.includes(marks[1]!))
  return pair ? `${pair[0]}${text}${pair[1]}` : `"${text.replaceAll('"', '”')}"`
}
