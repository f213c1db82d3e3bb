/** Validates modals and Home tabs against Slack's limits, for the fake Slack server. */
import { blockProblems } from './block-limits.ts'
import { fields, list } from './fields.ts'
import { at, checkString, checkText, type Place, report } from './limits.ts'

const MAX_VIEW_BYTES = 250_000

/** Returns the reasons why Slack would reject this view, or an empty array if it is valid. */
export function viewProblems(value: unknown): string[] {
  const view = fields(value)
  const surface = view.type === 'home' ? 'home' : 'modal'
  const place: Place = { path: 'view', problems: [] }
  if (view.type !== 'modal' && view.type !== 'home') report(place, `type ${JSON.stringify(view.type)} is not known`)
  checkText(at(place, 'title'), view.title, { max: 24, required: surface === 'modal', plain: true })
  checkText(at(place, 'submit'), view.submit, { max: 24, plain: true })
  checkText(at(place, 'close'), view.close, { max: 24, plain: true })
  if (view.private_metadata !== '') checkString(at(place, 'private_metadata'), view.private_metadata, 3000)
  if (view.callback_id !== '') checkString(at(place, 'callback_id'), view.callback_id, 255)
  const hasInputs = list(view.blocks).some((block) => fields(block).type === 'input')
  if (hasInputs && surface === 'modal' && !view.submit) report(place, 'a modal with input blocks needs submit')
  const bytes = Buffer.byteLength(JSON.stringify(value ?? null))
  if (bytes > MAX_VIEW_BYTES) report(place, `${bytes} bytes, at most ${MAX_VIEW_BYTES}`)
  return [...place.problems, ...blockProblems(view.blocks, surface)]
}
