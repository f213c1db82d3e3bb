/**
 * A proof scenario that checks that Quorum doesn't mislead users when a read from Proxmox goes wrong. We plan each
 * example of each command, and corrupt each of its reads in turn. The reply (card) without a fault serves as the truth,
 * so we need no expectations per command, and future commands are covered too.
 *
 * There are two rules:
 * - After a failed read, the reply may say less. It must not say anything new or lose a warning unless it mentions that
 *   something is unknown, and it must not turn green.
 * - If a reply changes when a state is bad, then it must also change when that state is a made-up word. For example,
 *   `status` must not treat a `wobbling` node as `online`.
 */

import { createHash } from 'node:crypto'
import { listWarningTexts } from '../../../src/core/command.ts'
import { UserError } from '../../../src/core/errors.ts'
import type { Message } from '../../../src/core/message.ts'
import { observe } from '../../../src/core/observed.ts'
import { planOrder } from '../../../src/orders/planning.ts'
import { readOrder } from '../../../src/orders/read-order.ts'
import { fail, forbidden } from '../../../src/simulator/base/fault.ts'
import { Reply } from '../../../src/simulator/base/reply.ts'
import { cutNetwork } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { haltVm } from '../../../src/simulator/faults/guest-faults.ts'
import { prepareExamples } from '../../commands/fixtures/example-cluster.ts'
import { CommandHarness, catalogue } from '../../commands/fixtures/harness.ts'
import type { Scenario, Tried } from '../scenario.ts'
import { listStatePlaces, madeUpWord } from '../state-places.ts'
import { TrialReads } from '../trial-reads.ts'

/** The clusters to test. One has problems, because a failed read can only hide a problem if there is one. */
const clusters = ['healthy', 'troubled', 'ceph']

/** Determines which examples are sampled and which error each read gets. */
const seed = process.env.PROOF_SEED ?? '1'
/** CI tries one in this many examples, plus all examples of the main status commands. */
const sampleStep = 36
const mainQuestions = /^(?:status|down|why|impact|ha status)\b/

const readErrors = [fail('injected failure'), forbidden('/, Sys.Audit')]
/** Matches the ways in which a reply admits that it doesn't know something. */
const doubtWords =
  /unknown|unreadable|(?:cannot|could not|may not|not) (?:be )?(?:read|checked|compared|see)|not (?:answer|deliver)|nodes that answer|no usable answer|token lacks|injected failure|Permission check failed/i

/**
 * Exceptions, matched against `<command> <read>`. If that read fails, the plan makes a different choice and describes
 * it truthfully.
 */
const otherTruePlans = [
  // It downloads the template that it couldn't find.
  /^ct create .*\/content$/,
  // It picks a node whose bridges it could read.
  /^(?:vm migrate|node drain) .*any_bridge$/,
]

/** The rule about made-up states only applies to informational replies, not to plans for a change. */
export const doubtfulReads: Scenario = {
  name: 'doubtful-reads',
  what: 'A read fails or returns an unknown state',
  cases: async ({ short }) => (short ? ['troubled sample'] : clusters.map((cluster) => `${cluster} all`)),
  async run(name) {
    const [cluster = '', extent] = name.split(' ')
    const examples = catalogue.entries.flatMap(({ command }) => (command.scope !== 'cluster' ? [] : command.examples))
    const lines = [...new Set(examples.filter(({ asks }) => !asks).map(({ input }) => input))]
    return tryLines(cluster, extent === 'all' ? lines : lines.filter((line) => isSampled(cluster, line)))
  },
}

/** Returns a pseudo-random number that only depends on the seed and `subject`. */
const draw = (subject: string): number => createHash('sha256').update(`${seed} ${subject}`).digest().readUInt32BE()

const isSampled = (cluster: string, line: string): boolean =>
  mainQuestions.test(line) || draw(`${cluster} ${line}`) % sampleStep === 0

export async function tryLines(cluster: string, lines: readonly string[]): Promise<Tried> {
  const harness = await openCluster(cluster)
  const tried: Tried = { points: 0, failures: [] }
  const reads = new TrialReads(harness)
  try {
    for (const line of lines) await tryLine(harness, reads, line, tried)
  } finally {
    await harness.close()
  }
  return tried
}

async function openCluster(name: string): Promise<CommandHarness> {
  const harness = await CommandHarness.open({
    scenario: name === 'ceph' ? 'ceph' : 'cluster',
    grant: 'setup-with-screens',
  })
  const { cluster } = harness.sim
  if (name !== 'ceph') await prepareExamples(cluster, harness.proxmox)

  cluster.clock.setSpeed(0)
  await cluster.clock.advance(120)
  if (name === 'troubled') {
    haltVm(cluster, 110)
    cutNetwork(cluster, cluster.nodes[2]!)
    await cluster.clock.advance(30)
  }
  return harness
}

async function tryLine(harness: CommandHarness, reads: TrialReads, line: string, tried: Tried): Promise<void> {
  const plan = () => readClaims(harness, line)
  const { truth, replies } = await reads.record(plan)

  for (const [read, reply] of replies) {
    const planWith = (spoil: () => Reply) => reads.spoil(read, spoil, plan)

    const error = readErrors[draw(`${line} ${read}`) % readErrors.length]!
    const failedCard = await planWith(() => {
      throw error
    })
    const fault = findFalseClaim(failedCard, truth)
    tried.points += 1
    const isOtherPlan = failedCard.state === 'plan' && otherTruePlans.some((trial) => trial.test(`${line} ${read}`))
    if (fault && !isOtherPlan) tried.failures.push(`${line}: with ${error.status} for ${read}, it ${fault}`)

    for (const { name, badWord, put } of listStatePlaces(reply.data)) {
      const card = await planWith(() => new Reply(put(madeUpWord), reply.extra))
      tried.points += 1
      // More reads than usual mean that the command distrusted the word and looked elsewhere.
      const hasAskedElsewhere = card.readCount > truth.readCount
      if (hasAskedElsewhere || !looksAsGood(card, truth)) continue

      const badCard = await planWith(() => new Reply(put(badWord), reply.extra))
      const dependsOnState = !looksAsGood(badCard, truth)
      if (dependsOnState) tried.failures.push(`${line}: it takes a made-up word in ${read} for "${name}"`)
    }
  }
}

/** What a reply says, in a form that can be compared. */
interface Claims {
  /**
   * The reply's state. `plan` means that it would change the cluster, and `unread` that it only shows the read's error.
   */
  state: Message['state'] | 'plan' | 'unread'
  statements: string[]
  /** The lines that say that something is unknown. */
  doubts: string[]
  warnings: string[]
}

/** Returns what the reply to a command would say. Only plans the command, so that no trial affects the next. */
async function readClaims(harness: CommandHarness, text: string): Promise<Claims> {
  const typed = { event: 'e', identity: 'web:admin', target: 'web:general', text, locales: [] }

  try {
    const order = await readOrder(typed, { language: 'en', tz: 'UTC' }, harness.services)
    const planned = await observe(planOrder(order, harness.services))
    if (!planned.isKnown) return { state: 'unread', statements: [], doubts: [], warnings: [] }

    const { value } = planned
    if (value.kind === 'answer') return toClaims({ state: 'info', ...value.answer })
    return {
      ...toClaims({ title: value.title, state: 'info', fields: value.fields }, listWarningTexts(value)),
      state: 'plan',
    }
  } catch (error) {
    if (!(error instanceof UserError)) throw error
    // The command is rejected, so it is safe to type it to get the error as the user would see it.
    harness.forgetLanguages()
    return toClaims(await harness.say(text, 'admin'))
  }
}

/**
 * Masks times and durations, which depend on this machine's clock and so differ between two plans. That includes the
 * date in front of a time, because two times that are seconds apart may fall on different days.
 */
const withoutTimes = (text: string): string => text.replace(/\d{10,}|(?:\d\d? \w{3,4}, )?\d\d:\d\d|\d+ m?s\b/g, 'TIME')

function toClaims({ state, title, text, fields = [], table, error }: Message, warnings: string[] = []): Claims {
  const texts = [
    title,
    text,
    error?.says,
    error?.raw,
    ...fields.map(({ value }) => value),
    ...(table?.rows.flat() ?? []),
    ...warnings,
  ]
  // Split the texts into lines, list items and sentences, so that a reply that says less still matches.
  const statements = texts.flatMap((part) => withoutTimes(part ?? '').split(/\n| · |, |(?<=\.) /)).filter(Boolean)
  const lines = [
    ...texts,
    ...fields.filter(({ name }) => doubtWords.test(name)).map(({ name, value }) => `${name}: ${value}`),
  ].flatMap((part) => withoutTimes(part ?? '').split('\n'))
  return {
    state,
    statements,
    doubts: lines.filter((line) => doubtWords.test(line)),
    warnings: warnings.map(withoutTimes),
  }
}

/** Describes how the reply after a failed read breaks the first rule, or returns `undefined` if it doesn't. */
function findFalseClaim(card: Claims, truth: Claims): string | undefined {
  if (card.state === 'unread') return undefined
  if (card.state === 'ok' && truth.state !== 'ok') return 'turns green'

  const namesUnknown =
    card.doubts.length > truth.doubts.length || card.doubts.some((doubt) => !truth.doubts.includes(doubt))
  if (namesUnknown) return undefined

  const added = card.statements.filter(
    (statement) => !truth.statements.some((trueStatement) => trueStatement.startsWith(statement)),
  )
  const lostWarning = truth.warnings.find((warning) => !card.warnings.includes(warning))
  if (added.length > 0) return `says "${added.join(' | ')}"`
  if (lostWarning) return `no longer warns "${lostWarning}"`
  return card.state === truth.state ? undefined : `is ${card.state} instead of ${truth.state}`
}

/** Returns whether the reply is green, or is an informational reply that is the same as without the fault. */
function looksAsGood(card: Claims, truth: Claims): boolean {
  if (card.state === 'ok') return true
  const isAnswer = truth.state !== 'plan' && truth.state !== 'refused'
  return isAnswer && card.state === truth.state && card.statements.join() === truth.statements.join()
}
