/**
 * Asks in the chat what to do about guests that hold up a cluster shutdown, for example a VM that ignores the request.
 *
 * While there is mains power, Quorum forces no guest by itself. It posts one message in the job's thread and edits it
 * as the list changes. The button runs an ordinary `vm stop`, with the role of the person who clicks. That works
 * because the shutdown locks no guest, and continues as soon as the guests are off, for whatever reason.
 *
 * A step stores that the question was asked. After a crash the job can then remove the buttons, even if no guest is
 * late any more.
 */
import { guestTitle } from '../../../cluster/guests/guest.ts'
import { type Action, commandButton, type Field } from '../../../core/message.ts'
import { formatDuration, steadyNow } from '../../../core/time.ts'
import type { GuestStop } from './guest-stop.ts'
import type { ShutdownContext } from './shutdown-job.ts'

/** The name of the line in the job's thread. */
export const questionLine = 'question'

const maxGuestsShown = 10
/** The iteration of the step `guests` that stores whether the job has asked. Its first result stays. */
const askedIteration = 99

/** Names the cluster in the command, because a button in a thread does not know the cluster of its job. */
export const clusterButton = ({ job }: Pick<ShutdownContext, 'job'>, line: string, label: string): Action =>
  commandButton(`${line} cluster:${job.cluster}`, label)

/** Takes away the buttons of a question that an earlier attempt of the job has left open. */
export async function closeEarlierQuestion({ runStep, postInThread, translate }: ShutdownContext): Promise<void> {
  const state = await runStep<string>('guests', async () => 'not-asked', askedIteration)
  if (state === 'asked') await postInThread(questionLine, { title: translate('questionClosed'), state: 'info' })
}

export class ForceQuestion {
  readonly #context: ShutdownContext
  /** The content that was last posted, to skip edits that would change nothing. */
  #shownJson = ''
  #openedAtMs: number | undefined
  #earlierOpenMs = 0

  constructor(context: ShutdownContext) {
    this.#context = context
  }

  /** How long the job has waited for a person. */
  get openMs(): number {
    return this.#earlierOpenMs + steadyNow() - (this.#openedAtMs ?? steadyNow())
  }

  async ask(late: readonly GuestStop[]): Promise<void> {
    if (late.length === 0) return this.close()

    const { translate, postInThread, addCardFields, runStep, job } = this.#context
    const shown = late.slice(0, maxGuestsShown)
    const fields = shown.map((stop): Field => ({ name: guestTitle(stop.guest), value: this.#explain(stop) }))
    const json = JSON.stringify([late.length, fields])
    if (json === this.#shownJson) return

    const actions = this.#offerForce(shown)
    actions.push(commandButton(`job cancel ${job.id}`, translate('cancelButton')))
    const title = translate('question', { count: late.length })
    await runStep('guests', async () => 'asked', askedIteration)
    await postInThread(questionLine, { title, state: 'waiting', text: translate('questionText'), fields, actions })
    await addCardFields([{ name: translate('answer'), value: translate('answerNeeded'), tone: 'warning' }])

    this.#shownJson = json
    this.#openedAtMs ??= steadyNow()
  }

  async close(): Promise<void> {
    if (this.#openedAtMs === undefined) return

    this.#earlierOpenMs = this.openMs
    this.#openedAtMs = undefined
    this.#shownJson = ''

    const { translate, postInThread, addCardFields } = this.#context
    await postInThread(questionLine, { title: translate('questionClosed'), state: 'info' })
    await addCardFields([{ name: translate('answer'), value: translate('answerNotNeeded'), weight: 'detail' }])
  }

  #offerForce(stops: readonly GuestStop[]): Action[] {
    const { translate } = this.#context
    const guests = stops
      .filter(({ sighting }) => sighting.state === 'running' && !sighting.lock)
      .map(({ guest }) => guest)
    const [first] = guests
    if (!first) return []

    const vmids = guests.map(({ vmid }) => vmid).join(',')
    const button =
      guests.length === 1
        ? clusterButton(this.#context, `vm stop ${vmids}`, translate('forceOne', { name: first.name }))
        : clusterButton(this.#context, `vm stop vmids:${vmids}`, translate('forceMany', { count: guests.length }))
    return [{ ...button, style: 'danger' }]
  }

  #explain({ guest, sighting, request, refusal, haltedAs }: GuestStop): string {
    const { translate } = this.#context
    if (sighting.state !== 'running') return translate('lateUnknown', { node: guest.node })
    if (sighting.lock !== undefined) return translate('lateLocked', { lock: sighting.lock, vmid: guest.vmid })
    if (haltedAs !== undefined) return translate('lateHalted', { status: haltedAs })
    if (request) return translate('lateIgnores', { time: formatDuration(request.timeoutSeconds) })
    return refusal === undefined ? translate('lateUnanswered') : translate('lateRefused', { reason: refusal })
  }
}
