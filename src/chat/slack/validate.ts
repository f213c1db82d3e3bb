/**
 * Checks that Slack accepts the blocks that Quorum renders. Used by the `doctor` diagnostics.
 *
 * Only Slack can check its exact rules for blocks, and otherwise we wouldn't notice a rejected message until a user
 * needed it. So we pass a sample of each kind of message and view through the real renderers and send it to the
 * `blocks.validate` API, which doesn't post anything.
 */
import type { webApi } from '@slack/bolt'
import type { Message } from '../../core/message.ts'
import type { Secret } from '../../core/secret.ts'
import { tableOf } from '../../core/table.ts'
import { timestampMarkup } from '../../core/time.ts'
import type { OpenForm } from '../../dialog/forms.ts'
import { createQuietClient } from './clients.ts'
import { homeView } from './home.ts'
import { modal } from './modal.ts'
import { render } from './render.ts'

const requestTimeoutMs = 5000
const maxReasons = 3
/** The error codes that mean that Slack rejected the blocks. Any other error means that it didn't check them. */
const rejectionCodes = ['invalid_blocks', 'invalid_message', 'invalid_view']

type Kind = keyof ReturnType<typeof renderSamples>

interface Validation {
  kind: Kind
  outcome: 'accepted' | 'refused' | 'unchecked'
  /** The error from Slack or from the failed request. Empty if the sample was accepted. */
  reason: string
}

/** Renders one sample of each kind of card and view. Together they cover every block and element that Quorum uses. */
function renderSamples() {
  // `simulated` is the label for cards from a simulated cluster. Setting it adds that footer block to the samples.
  const look = { language: 'en', simulated: 'SAMPLE' } as const
  const time = timestampMarkup(Date.now(), { language: 'en', tz: 'UTC' })
  const renderSample = (parts: Partial<Message>) => ({
    message: { blocks: render({ title: 'Sample', state: 'info', ...parts }, 'c-sample', look).blocks },
  })

  const status: Message = {
    title: 'Sample',
    state: 'ok',
    fields: [
      { name: 'Memory', value: '50 %', tone: 'good', percent: 50 },
      { name: 'Next step', value: `Nothing to do until ${time}.` },
      { name: 'Console', value: 'Open', url: 'https://example.com/' },
      { name: 'Job', value: 'j-sample', weight: 'detail' },
    ],
  }
  const table = tableOf(['Node', 'Since'], [[{ text: 'pve1', tone: 'good' }, time]])
  const options = [{ value: 'pve1', label: 'pve1' }]
  const form: OpenForm = {
    card: 'c-sample',
    title: 'Sample',
    text: 'Sample',
    fields: [
      { name: 'name', label: 'Name', type: 'text', required: true, value: 'web1' },
      { name: 'node', label: 'Node', type: 'select', required: false, options, value: 'pve1' },
      { name: 'guest', label: 'Guest', type: 'text', required: false, value: 'web1' },
      { name: 'start', label: 'Start', type: 'boolean', required: false, value: 'true' },
      { name: 'cores', label: 'Cores', type: 'number', required: false, isAdvanced: true },
    ],
    completes: ['guest'],
    labels: { submit: 'Send', cancel: 'Cancel' },
  }
  const content = {
    clusters: [{ name: 'sample', status: { ...status, table } }],
    waiting: [{ message: status, posted: 'sample' }],
    incidents: [],
  }

  return {
    answer: renderSample(status),
    table: renderSample({ table }),
    job: renderSample({
      state: 'running',
      progress: { step: 1, of: 2, percent: 50, label: 'Sample' },
      log: ['TASK OK'],
      request: { by: 'Ana', line: 'vm start web1' },
    }),
    decision: renderSample({
      state: 'waiting',
      actions: [
        { id: 'approve', label: 'Approve', style: 'danger' },
        { id: 'ack', label: 'Acknowledge', style: 'primary' },
        { id: 'cancel', label: 'Cancel' },
      ],
    }),
    error: renderSample({
      state: 'failed',
      error: { code: 'sample', says: 'Sample', hint: '`status`', raw: 'TASK ERROR' },
    }),
    picture: renderSample({ image: { alt: 'Sample', url: 'https://example.com/sample.png' } }),
    form: { view: modal(form, 'slack:sample') },
    home: { view: homeView({ look, updated: time, content }, new Map([['sample', 'https://example.com/']])) },
  }
}

/**
 * Validates every sample. The requests are sequential, because Slack doesn't publish a rate limit for this API. Once a
 * sample can't be checked, the remaining ones are reported as `unchecked` without a request.
 */
export async function validateCards(access: { botToken: Secret; apiUrl?: string | undefined }): Promise<Validation[]> {
  const client = createQuietClient(access.botToken, access.apiUrl, requestTimeoutMs)
  const validations: Validation[] = []

  for (const [kind, sample] of Object.entries(renderSamples())) {
    const previous = validations.at(-1)
    const verdict = previous?.outcome === 'unchecked' ? previous : await validate(client, sample)
    validations.push({ ...verdict, kind: kind as Kind })
  }
  return validations
}

async function validate(
  client: webApi.WebClient,
  sample: NonNullable<webApi.BlocksValidateArguments>,
): Promise<Omit<Validation, 'kind'>> {
  try {
    const response = await client.blocks.validate(sample)
    return response.errors?.length
      ? { outcome: 'refused', reason: describeRejection(response) }
      : { outcome: 'accepted', reason: '' }
  } catch (error) {
    const { data, message } = error as Error & { data?: webApi.BlocksValidateResponse }
    if (data && rejectionCodes.includes(data.error ?? ''))
      return { outcome: 'refused', reason: describeRejection(data) }
    return { outcome: 'unchecked', reason: data?.error ?? message }
  }
}

function describeRejection({ error = '', errors = [], response_metadata }: webApi.BlocksValidateResponse): string {
  const details = errors.map(({ pointer, message, code }) => [pointer, message ?? code].filter(Boolean).join(': '))
  const reasons = details.length > 0 ? details : (response_metadata?.messages ?? [])
  return reasons.slice(0, maxReasons).join('; ') || error
}
