/**
 * Finds the buttons, menus and other interactive elements in a Slack message or modal, so that tests can act on them.
 */
import { type Block, blockList, type Fields, fields, list, string } from './fields.ts'
import type { EphemeralMessage, SlackMessage } from './transcript.ts'
import type { View } from './views.ts'

/** Anything with blocks that a user can interact with. */
export type Target = SlackMessage | EphemeralMessage | View

/** An interactive element, with the block that contains it. */
export interface PlacedElement {
  block: Block
  element: Fields
  actionId: string
  /** The visible text: a button's label or a menu's placeholder. */
  label: string
}

function blocksOf(target: Target): Block[] {
  const attachments = target.kind === 'message' ? target.attachments : []
  return [...target.blocks, ...attachments.flatMap((attachment) => blockList(attachment.blocks))]
}

/** Returns all elements that have an `action_id`, in reading order. */
export function elementsOf(target: Target): PlacedElement[] {
  return blocksOf(target).flatMap((block) =>
    [block.accessory, block.element, ...list(block.elements)].map(fields).flatMap((element) => {
      const actionId = string(element.action_id)
      const label = string(fields(element.text).text) || string(fields(element.placeholder).text)
      return actionId ? [{ block, element, actionId, label }] : []
    }),
  )
}

/**
 * Returns the element whose `action_id` or label equals `actionId`, or else whose `action_id` starts with it. Unless
 * exactly one matches, throws an error that lists the available elements.
 */
export function findElement(target: Target, actionId: string): PlacedElement {
  const all = elementsOf(target)
  const exact = all.filter((placed) => placed.actionId === actionId || placed.label === actionId)
  const found = exact.length > 0 ? exact : all.filter((placed) => placed.actionId.startsWith(actionId))
  if (found.length === 1) return found[0]!
  const available = all.map((placed) => `${placed.actionId} "${placed.label}"`).join(', ')
  throw new Error(`${found.length} elements fit "${actionId}"; there are: ${available || 'none'}`)
}

/** Returns the menu option with this value or text. Throws if there is none. */
export function findOption(element: Fields, wanted: string): Fields {
  const groups = list(element.option_groups).map(fields)
  const options = [element, ...groups].flatMap((holder) => list(holder.options).map(fields))
  const found = options.find((option) => option.value === wanted || fields(option.text).text === wanted)
  if (found) return found
  throw new Error(`no option "${wanted}"; there are: ${options.map((option) => string(option.value)).join(', ')}`)
}
