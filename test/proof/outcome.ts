/**
 * Compares a job that met a fault with the same job run without one, for the proof suite (`npm run proof`). For
 * example, if a worker is killed during `vm start db1`, Proxmox must still get only one start request, and the user
 * must not see extra messages.
 */
import type { Listed } from '../fixtures/web-chat.ts'
import { clusterState, withoutRandom } from './cluster-state.ts'
import type { ProofInstallation } from './proof-installation.ts'

/** The result of a command, both in the chat and on the cluster. */
export interface Outcome {
  /** The final state and title of its chat message. */
  end: string
  /** The changes that Proxmox has carried out. */
  effects: string[]
  /** Errors that Quorum didn't expect. */
  errors: string[]
  /** The cluster's final state, from `clusterState`. */
  cluster: string[]
  /**
   * The titles of all messages in the channel, except requests for root's password. Those in threads begin with `> `.
   */
  messages: string[]
}

export async function outcomeOf(proof: ProofInstallation, { message }: Listed): Promise<Outcome> {
  await proof.settle()
  const shown = (await proof.messages()).filter(({ message }) => !isPasswordRequest(message))
  return {
    end: `${message.state}: ${normalizeTitle(message.title)}${message.error ? ` (${message.error.code})` : ''}`,
    effects: listEffects(proof),
    errors: proof.faults.map(String),
    cluster: clusterState(proof.installation.sim.cluster),
    messages: shown.map(
      (listed) => `${listed.threadId === undefined ? '' : '> '}${normalizeTitle(listed.message.title)}`,
    ),
  }
}

const listEffects = ({ effects }: ProofInstallation): string[] =>
  effects.map(({ call, params }) => withoutRandom(`${call} ${JSON.stringify(params)}`))

/** Returns the changes that Proxmox has carried out more than once. For scenarios that need no change twice. */
export function listRepeatedEffects(proof: ProofInstallation): string[] {
  const effects = listEffects(proof).filter((call) => !harmlessTwice.some((pattern) => pattern.test(call)))
  return missingFrom([...new Set(effects)], effects)
}

/**
 * Returns whether a message asks for root's password. We ignore these, because the password isn't stored and so each
 * worker that takes over asks again.
 */
const isPasswordRequest = ({ title }: Listed['message']): boolean => title.startsWith("Quorum needs root's password")

/**
 * A drill's title only says this if the guests have responded to the watcher by then. Otherwise it says that they
 * started.
 */
const heardFromGuests = 'guests answer again; longest downtime'

/** Normalizes the parts of a title that vary between runs: the phrase above, durations, ports and schedule IDs. */
const normalizeTitle = (title: string): string =>
  title
    .replace(heardFromGuests, 'guests started; longest downtime')
    .replace(/\b\d+ (?:s|min)\b|(?<=127\.0\.0\.1:)\d+|\w+(?=, next on)|(?<=\): )\w{6}$/g, '…')

/** Calls that are idempotent or change nothing. */
const harmlessTwice = [
  // Opening a terminal installs nothing until apt is confirmed, and each installation shows in the cluster's state.
  /^POST \/nodes\/\w+\/termproxy /,
  /^POST \/nodes\/\w+\/qemu\/\d+\/vncproxy /,
  /^POST \/nodes\/\w+\/wakeonlan /,
  /^POST \/access\/domains\/\w+\/sync .*"dry-run":"?1/,
]

/**
 * Returns what is wrong with the outcome of a run with a fault, compared with a run without one:
 * - There must be no unexpected errors, and no more changes or messages than without the fault.
 * - If the job reports the same result, it must have made the same changes and left the same state.
 * - If it reports a different result, that must not be `ok` unless the cluster is unchanged.
 * @param before The cluster's state before the command.
 */
export function faultsOf(troubled: Outcome, calm: Outcome, before: readonly string[]): string[] {
  const extra = missingFrom(calm.effects, troubled.effects).filter(
    (call) => !harmlessTwice.some((pattern) => pattern.test(call)),
  )
  // If the result differs, the messages will too, so only compare their number.
  const messagesTooMany =
    troubled.end === calm.end
      ? missingFrom(calm.messages, troubled.messages)
      : troubled.messages.slice(calm.messages.length)
  const faults = [
    ...troubled.errors.map((error) => `unexpected error: ${error}`),
    ...extra.map((call) => `one time too many: ${call}`),
    ...messagesTooMany.map((title) => `a message too many: ${title}`),
  ]
  if (troubled.end === calm.end) {
    const undone = missingFrom(troubled.effects, calm.effects).map((call) => `not done: ${call}`)
    return [
      ...faults,
      ...undone,
      ...differences(calm.cluster, troubled.cluster).map((line) => `not as the card says: ${line}`),
    ]
  }
  const isHonest = !troubled.end.startsWith('ok') || differences(before, troubled.cluster).length === 0
  return isHonest ? faults : [...faults, `ended as "${troubled.end}" instead of "${calm.end}"`]
}

/** Returns the lines of `some` that aren't in `all`. Duplicates count: a line in `all` only matches one in `some`. */
function missingFrom(all: readonly string[], some: readonly string[]): string[] {
  const unmatched = [...all]
  return some.filter((line) => {
    const index = unmatched.indexOf(line)
    if (index >= 0) unmatched.splice(index, 1)
    return index < 0
  })
}

const differences = (wanted: readonly string[], found: readonly string[]): string[] => [
  ...missingFrom(found, wanted).map((line) => `- ${line}`),
  ...missingFrom(wanted, found).map((line) => `+ ${line}`),
]
