/** Knows which lines destroy a guest's data and which save it. It goes by their words, and never asks the product. */
import { hasSucceeded, type Sent } from './trial.ts'

/** The first group of each pattern is the guest. */
export const danger = /^(?:(?:vm|ct) (?:delete|rollback|disk delete)|backup restore(?=.* overwrite:true)) (\S+)/
export const precaution = /^(?:(?:vm|ct) (?:snapshot|clone)|backup run) (\S+)/

/** Moves each destroying line before the first precaution, as if its question had reminded the person to take one. */
export function putDangerFirst(lines: readonly string[]): string[] {
  const firstIndex = lines.findIndex((line) => precaution.test(line))
  if (firstIndex < 0) return [...lines]

  const rest = lines.slice(firstIndex)
  const dangers = rest.filter((line) => danger.test(line))
  return [...lines.slice(0, firstIndex), ...dangers, ...rest.filter((line) => !danger.test(line))]
}

/**
 * Lists the lines that have destroyed data before a precaution had ended. Every line was typed before the first
 * Confirm.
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
        // A precaution that asks a question of its own is ordered only by its Confirm.
        .filter((other) => (other.answerNumber ?? 0) <= answerNumber)
        .map((other) => `"${line}" ran before "${other.line}"`)
    )
  })
}
