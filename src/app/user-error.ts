/** The person at the terminal can fix it: `quorum` prints the message without a stack and exits with 1. */
export class UserError extends Error {
  override readonly name = 'UserError'
}
