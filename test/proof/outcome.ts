import type { Listed } from '../fixtures/web-chat.ts'
import { clusterState, withoutRandom } from './cluster-state.ts'
import type { ProofInstallation } from './proof-installation.ts'

/** What has come of an order: for the person who gave it, and on the cluster. */
export interface Outcome {
  /** State and title of its last card. */
  end: string
  /** Changes that Proxmox has carried out. */
  effects: string[]
  /** What the product did not expect. */
  errors: string[]
  cluster: string[]
  /** Titles of all messages in the channel and its threads. */
  messages: string[]
}

export async function outcomeOf(proof: ProofInstallation, { message }: Listed): Promise<Outcome> {
  await proof.settle()
  const shown = (await proof.messages()).filter(({ message }) => !isPasswordRequest(message))
  return {
    end: `${message.state}: ${comparable(message.title)}${message.error ? ` (${message.error.code})` : ''}`,
    effects: listEffects(proof),
    errors: proof.faults.map(String),
    cluster: clusterState(proof.installation.sim.cluster),
    messages: shown.map((one) => `${one.threadId === undefined ? '' : '> '}${comparable(one.message.title)}`),
  }
}

const listEffects = ({ effects }: ProofInstallation): string[] =>
  effects.map(({ call, params }) => withoutRandom(`${call} ${JSON.stringify(params)}`))

/** For a story in which no change is needed twice: those that Proxmox has carried out again. */
export function listRepeatedEffects(proof: ProofInstallation): string[] {
  const effects = listEffects(proof).filter((call) => !harmlessTwice.some((one) => one.test(call)))
  return missingFrom([...new Set(effects)], effects)
}

/** An entered password is not kept, so each process that takes over asks for it again. */
const isPasswordRequest = ({ title }: Listed['message']): boolean => title.startsWith("Quorum needs root's password")

/** A drill's title says this only if the watcher has heard from the guests by then, and otherwise that they have started. */
const heardFromGuests = 'guests answer again, the slowest started in'

/** Without what differs from run to run: that remark, durations, ports, and the id of a schedule. */
const comparable = (title: string): string =>
  title
    .replace(heardFromGuests, 'guests started, the slowest in')
    .replace(/\b\d+ (?:s|min)\b|(?<=127\.0\.0\.1:)\d+|\w+(?=, next on)|(?<=\): )\w{6}$/g, '…')

/** Calls that do the same when they are made twice, and those that change nothing. */
const harmlessTwice = [
  // A terminal installs nothing until apt is confirmed. The state of the cluster has each installation.
  /^POST \/nodes\/\w+\/termproxy /,
  /^POST \/nodes\/\w+\/qemu\/\d+\/vncproxy /,
  /^POST \/nodes\/\w+\/wakeonlan /,
  /^POST \/access\/domains\/\w+\/sync .*"dry-run":"?1/,
]

/**
 * What is wrong with the outcome of an order that met trouble. Nothing was done more often than without trouble. If the card
 * ends as without trouble, everything was done; else it must not say that all is well.
 */
export function faultsOf(troubled: Outcome, calm: Outcome, before: readonly string[]): string[] {
  const extra = missingFrom(calm.effects, troubled.effects).filter(
    (call) => !harmlessTwice.some((one) => one.test(call)),
  )
  // A job that ends otherwise says so in other words, but not more often.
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

/** The lines of `some` that `all` does not have, or not so often. */
function missingFrom(all: readonly string[], some: readonly string[]): string[] {
  const left = [...all]
  return some.filter((line) => {
    const place = left.indexOf(line)
    if (place >= 0) left.splice(place, 1)
    return place < 0
  })
}

const differences = (wanted: readonly string[], found: readonly string[]): string[] => [
  ...missingFrom(found, wanted).map((line) => `- ${line}`),
  ...missingFrom(wanted, found).map((line) => `+ ${line}`),
]
