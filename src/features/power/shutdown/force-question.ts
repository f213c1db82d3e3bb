/**
 * Asks in the chat what to do about guests that hold up a cluster shutdown, such as a VM that ignores the request.
 *
 * While there is mains power, we never force a guest off automatically. Instead we post one message in the job's
 * thread, listing the late guests with a button to force them off, and edit it as the list changes. The button runs an
 * ordinary `vm stop` with the role of the user who clicks it. That works because the shutdown doesn't lock any guest,
 * and continues as soon as the guests are off, however that happened.
 *
 * We store the fact that we asked, so that after a crash the job can remove the buttons even if no guest is late
 * anymore.
 */
import { guestTitle } from '../../../cluster/guests/guest.ts'
import { type Action, commandButton, type Field } from '../../../core/message.ts'
import { defineStep } from '../../../core/steps.ts'
import { formatDuration, steadyNow } from '../../../core/time.ts'
import type { GuestStop } from './guest-stop.ts'
import type { ShutdownContext } from './shutdown-job.ts'

/** The key of the question's message in the job's thread. Posting with the same key edits the message. */
export const questionLine = 'question'

const maxGuestsShown = 10
/** Records whether we have asked. Only its first result is kept. */
const askedStep = defineStep('guests', 'asked').returning<'asked' | 'not-asked'>()

/** Builds a command button that specifies the cluster, since a button in a thread doesn't inherit that from its job. */
export const clusterButton = ({ job }: Pick<ShutdownContext, 'job'>, line: string, label: string): Action =>
  commandButton(`${line} cluster:${job.cluster}`, label)

/** Removes the buttons of a question that an earlier attempt of the job left open. */
export async function closeEarlierQuestion({ step, postInThread, translate }: ShutdownContext): Promise<void> {
  // This returns the stored `asked` if an earlier attempt asked, without running the callback.
  const state = await step.run(askedStep, async () => 'not-asked' as const)
  if (state === 'asked') await postInThread(questionLine, { title: translate('questionClosed'), state: 'info' })
}

export class ForceQuestion {
  readonly #context: ShutdownContext
  /** The content that we last posted, so that we can skip edits that would change nothing. */
  #shownJson = ''
  #openedAtMs: number | undefined
  /** The total duration of the earlier periods in which the question was open. */
  #earlierOpenMs = 0

  constructor(context: ShutdownContext) {
    this.#context = context
  }

  /** The total time that the job has spent waiting for a user's answer. */
  get openMs(): number {
    return this.#earlierOpenMs + steadyNow() - (this.#openedAtMs ?? steadyNow())
  }

  /** Posts or updates the question about the `late` guests. Closes it if there are none. */
  async ask(late: readonly GuestStop[]): Promise<void> {
    if (late.length === 0) return this.close()

    const { translate, postInThread, addCardFields, step, job } = this.#context
    const listedStops = late.slice(0, maxGuestsShown)
    const fields = listedStops.map((stop): Field => ({ name: guestTitle(stop.guest), value: this.#explain(stop) }))
    const json = JSON.stringify([late.length, fields])
    if (json === this.#shownJson) return

    const actions = this.#offerForce(listedStops)
    actions.push(commandButton(`job cancel ${job.id}`, translate('cancelButton')))
    const title = translate('question', { count: late.length })
    // Store that we asked before posting, for `closeEarlierQuestion` to find after a crash.
    await step.run(askedStep, async () => 'asked' as const)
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

  /** Builds the button that forces off the running, unlocked guests. Returns no button if there are none. */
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

  /** Describes why a guest hasn't shut down yet. */
  #explain({ guest, sighting, request, refusal, haltedAs }: GuestStop): string {
    const { translate } = this.#context
    if (sighting.state !== 'running') return translate('lateUnknown', { node: guest.node })
    if (sighting.lock !== undefined) return translate('lateLocked', { lock: sighting.lock, vmid: guest.vmid })
    if (haltedAs !== undefined) return translate('lateHalted', { status: haltedAs })
    if (request) return translate('lateIgnores', { time: formatDuration(request.timeoutSeconds) })
    return refusal === undefined ? translate('lateUnanswered') : translate('lateRefused', { reason: refusal })
  }
}
