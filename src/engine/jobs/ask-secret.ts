/**
 * Lets a running job wait for a secret, such as root's password, that a person types outside of the chat.
 *
 * The job stores only the handle (id) of its request, never the secret. After a crash it waits on the same request if
 * that is still open. A secret is deleted when it is taken, so one that the crashed process had received is asked for
 * again.
 */
import { UserError } from '../../core/errors.ts'
import { interpolate } from '../../core/language.ts'
import { pause } from '../../core/pause.ts'
import type { Secret } from '../../core/secret.ts'
import type { Secrets } from '../../core/secrets.ts'
import { AlreadyEnded } from './effects.ts'
import type { RunScope } from './run-options.ts'

/** How often to check whether the person has typed the secret. */
const checkIntervalMs = 500

interface Question {
  step: string
  purpose: string
  /** What the person is asked for, such as "root's password on pve4". */
  label: string
}

/** @throws UserError `no-secret` when the requester has not typed it in time */
export async function askForSecret(question: Question, run: RunScope): Promise<Secret> {
  const { cancellation, card, endedInAudit, ports, record } = run
  const { secrets } = ports
  if (!secrets) throw new Error('this process cannot ask for secrets')
  cancellation.throwIfRequested()
  if (endedInAudit !== undefined) throw new AlreadyEnded(endedInAudit)

  const { step, label } = question
  const earlierNote = card.note
  card.note = interpolate(ports.strings[record.language].pages.cardTitle, { label })
  const signal = AbortSignal.any([run.signal, cancellation.signal])
  const handle = await findOrSendRequest(question, secrets, run)

  for (;;) {
    signal.throwIfAborted()
    const secret = await secrets.take(handle, { job: record.id, step })
    if (secret) {
      card.note = earlierNote
      return secret
    }

    if ((await secrets.state(handle)) === 'gone') throw new UserError('no-secret', { label, job: record.id })
    await pause(checkIntervalMs, signal)
  }
}

async function findOrSendRequest({ step, purpose, label }: Question, secrets: Secrets, run: RunScope): Promise<string> {
  const field = `step:secret ${step}` as const
  const earlierHandle = run.stored.read<{ result: string }>(field)?.result
  if (earlierHandle !== undefined && (await secrets.state(earlierHandle)) !== 'gone') return earlierHandle

  const { id: job, requester: person, language, target, card, thread = card } = run.record
  const { handle } = await secrets.request({ purpose, label, job, step, person, language, target, thread })
  await run.ports.runs.write(job, run.token, field, { result: handle })
  return handle
}
