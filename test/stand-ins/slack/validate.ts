/**
 * Implements Slack's `blocks.validate` method for the fake Slack server, since the `emulate` package doesn't have it.
 */
import { blockProblems } from './block-limits.ts'
import { type Fields, fields } from './fields.ts'
import { viewProblems } from './view-limits.ts'

/**
 * Converts a problem such as `blocks[0].text: is required` into an entry of `errors`, with the pointer
 * `/blocks/0/text`.
 */
function errorOf(problem: string): Fields {
  const [path = '', ...message] = problem.split(': ')
  const pointer = `/${path.replace(/\[(\d+)\]/g, '.$1').replaceAll('.', '/')}`
  return { code: 'failed_constraint', pointer, message: message.join(': ') }
}

/**
 * Returns the response to `blocks.validate` (docs.slack.dev/reference/methods/blocks.validate). The call must have
 * exactly one of `blocks`, `message` and `view`.
 * @param unsupportedBlocks the block types that this workspace doesn't support
 */
export function validationAnswer(args: Fields, unsupportedBlocks: readonly string[]): Fields {
  const [kind, ...others] = ['blocks', 'message', 'view'].filter((name) => args[name] !== undefined)
  if (kind === undefined || others.length > 0) return { ok: false, error: 'invalid_arguments' }

  const blocks = (kind === 'blocks' ? args.blocks : fields(args[kind]).blocks) as Fields[]
  const problems = kind === 'view' ? viewProblems(args.view) : blockProblems(blocks)
  for (const [index, { type }] of blocks.entries()) {
    if (unsupportedBlocks.includes(String(type))) problems.push(`blocks[${index}].type: unsupported type: ${type}`)
  }
  return problems.length === 0 ? { ok: true } : { ok: false, error: `invalid_${kind}`, errors: problems.map(errorOf) }
}
