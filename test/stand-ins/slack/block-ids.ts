/** Assigns missing `block_id`s in the fake Slack server, as Slack does when it receives a message or view. */
import { randomUUID } from 'node:crypto'
import { blockList, type Fields, fields, list } from './fields.ts'

function blocksWithIds(blocks: unknown): unknown {
  if (!Array.isArray(blocks)) return blocks
  return blockList(blocks).map((block) => (block.block_id ? block : { ...block, block_id: randomUUID().slice(0, 5) }))
}

function holderWithIds(holder: unknown): Fields {
  const object = fields(holder)
  return 'blocks' in object ? { ...object, blocks: blocksWithIds(object.blocks) } : object
}

/**
 * Returns a call's arguments with a random `block_id` on every block that has none, including in attachments and views.
 */
export function withBlockIds(args: Fields): Fields {
  const result = holderWithIds(args)
  if (result.view) result.view = holderWithIds(result.view)
  if (result.attachments) result.attachments = list(result.attachments).map(holderWithIds)
  return result
}
