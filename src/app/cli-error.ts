/** The person at the terminal can fix it: `quorum` prints the message without a stack and exits with 1. */
export class CliError extends Error {
  override readonly name = 'CliError'
}
