/**
 * Checks that commands know of each other. It plays a sequence in its manner, and compares the cluster with model.ts.
 *
 * Pasted as one block, the lines must leave the cluster as they do one by one. Typed separately by one person, they
 * must leave it as the one order does that the rules for questions prescribe. Typed by two people at once, they must
 * leave it as some order does. In all cases, and after a cancel, Quorum's answers must be true.
 */
import fc from 'fast-check'
import { loadCatalogue } from '../../../src/app/runtime.ts'
import { drawSequences, type Sequence } from './draw.ts'
import { describeState, judgeAnswers, listDifferences } from './judge.ts'
import { type Played, playInManner } from './manners.ts'
import { compareWithRules, type Model, matchesSomeOrder, playOneByOne } from './model.ts'
import { judgePrecautions, putDangerFirst } from './precautions.ts'
import { describeSent, type Site, Trial } from './trial.ts'

/**
 * If no line follows a question, typing past questions would only repeat the model. Such lines are typed ahead instead.
 */
function chooseManner({ manner }: Sequence, lines: readonly string[], { askingLines }: Model): Sequence['manner'] {
  // A battery may be running out, so `cluster shutdown` neither waits for other jobs nor holds them back. Lines that
  // are confirmed while it runs have no definite order, so people wait for each job before they answer again.
  if (lines.includes('cluster shutdown') && manner !== 'pasted' && manner !== 'cancelled') {
    return manner === 'declined late' ? manner : 'answered late'
  }

  const followsQuestion = lines.slice(0, -1).some((line) => askingLines.includes(line))
  const needsQuestion = manner === 'answered late' || manner === 'declined late'
  return needsQuestion && !followsQuestion ? 'typed ahead' : manner
}

async function judgeState(
  site: Site,
  manner: Sequence['manner'],
  { played, state }: { played: Played; state: string[] },
  model: Model,
): Promise<string[]> {
  if (manner === 'cancelled') return []
  if (manner !== 'pasted' && manner !== 'at once') return compareWithRules(site, played, state, model)

  const differences = listDifferences(model.state, state)
  if (manner === 'pasted' || differences.length === 0) return differences
  return (await matchesSomeOrder(site, played.sent, state)) ? [] : differences
}

/** Returns what did not hold. A sequence is `unfit` unless two of its lines succeed one by one. */
export async function playSequence(site: Site, sequence: Sequence): Promise<string[] | 'unfit'> {
  const model = await playOneByOne(site, sequence.candidates, sequence.length)
  if (model.lines.length < 2 || model.hasFailedJob) return 'unfit'

  const lines = sequence.isDangerFirst ? putDangerFirst(model.lines) : model.lines
  const manner = chooseManner(sequence, lines, model)
  const result = await Trial.run(site, 'watched', async (trial) => ({
    played: await playInManner(trial, lines, { ...sequence, manner }),
    state: describeState(trial.cluster),
    wrongAnswers: await judgeAnswers(trial),
  }))

  const { sent } = result.played
  const faults = [...new Set(result.played.faults), ...result.wrongAnswers]
  if (manner !== 'pasted') faults.push(...judgePrecautions(sent))
  faults.push(...(await judgeState(site, manner, result, model)).slice(0, 12))
  return faults.length === 0 ? [] : [manner, ...sent.map(describeSent), ...faults]
}

/** Plays the first fit sequence of a seed. Returns what did not hold, with the command that repeats it. */
export async function playSeed(site: Site, seed: number): Promise<string[]> {
  const property = fc.asyncProperty(drawSequences(await loadCatalogue()), async (sequence) => {
    const faults = await playSequence(site, sequence).catch((error) => [String(error), JSON.stringify(sequence)])
    fc.pre(faults !== 'unfit')
    if (faults.length > 0) throw new Error(faults.join('\n    '))
  })

  // Four lines need no shrinking, which would take minutes.
  const { failed, errorInstance } = await fc.check(property, { seed, numRuns: 1, endOnFailure: true })
  return failed ? [`PROOF_SEED=${seed} npm test -- sequences.long -t 'seed ${seed}$'\n    ${errorInstance}`] : []
}
