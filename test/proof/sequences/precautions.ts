/**
 * Recognizes the commands that destroy a guest's data ("dangers", such as `vm delete`) and the commands that save it
 * first ("precautions", such as `vm snapshot`). The sequence tests use this to check that a precaution finishes before
 * the data is destroyed. We go by the command's text, and never ask the code under test.
 */
import { hasSucceeded, type Sent } from './trial.ts'

/** Matches a destructive command, such as `vm delete db1`, and captures the guest. */
export const danger = /^(?:(?:vm|ct) (?:delete|rollback|disk delete)|backup restore(?=.* overwrite:true)) (\S+)/
/** Matches a command that saves a guest's data, such as `backup run db1`, and captures the guest. */
export const precaution = /^(?:(?:vm|ct) (?:snapshot|clone)|backup run) (\S+)/

/**
 * Moves the destructive commands in front of the first precaution, as if the confirmation question had reminded the
 * user to save the data.
 */
export function putDangerFirst(lines: readonly string[]): string[] {
  const firstIndex = lines.findIndex((line) => precaution.test(line))
  if (firstIndex < 0) return [...lines]

  const rest = lines.slice(firstIndex)
  const dangers = rest.filter((line) => danger.test(line))
  return [...lines.slice(0, firstIndex), ...dangers, ...rest.filter((line) => !danger.test(line))]
}

/**
 * Returns a fault for each command that destroyed a guest's data before a precaution for that guest had finished.
 * Assumes that all commands were typed before the first Confirm.
 */
export function judgePrecautions(sent: readonly Sent[]): string[] {
  const destroyers = sent.filter(({ line, message, isCancelled }) => {
    return danger.test(line) && hasSucceeded(message!) && !isCancelled
  })

  return destroyers.flatMap(({ line, endedAtMs, answerNumber = 0 }) => {
    const guest = danger.exec(line)![1]
    return (
      sent
        .filter((other) => precaution.exec(other.line)?.[1] === guest && other.endedAtMs! > endedAtMs!)
        // Skip a precaution that asked a question itself and was confirmed later, since its Confirm sets its place.
        .filter((other) => (other.answerNumber ?? 0) <= answerNumber)
        .map((other) => `"${line}" ran before "${other.line}"`)
    )
  })
}
