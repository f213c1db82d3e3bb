import { blockProblems } from './block-limits.ts'
import { type Fields, fields } from './fields.ts'
import { viewProblems } from './view-limits.ts'

/** `blocks[0].text: is required` as an entry of Slack's `errors`. */
function errorOf(problem: string): Fields {
  const [path = '', ...message] = problem.split(': ')
  const pointer = `/${path.replace(/\[(\d+)\]/g, '.$1').replaceAll('.', '/')}`
  return { code: 'failed_constraint', pointer, message: message.join(': ') }
}

/**
 * The answer of `blocks.validate`, which emulate does not have (docs.slack.dev/reference/methods/blocks.validate).
 * @param unsupportedBlocks types of block that this workspace does not know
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
