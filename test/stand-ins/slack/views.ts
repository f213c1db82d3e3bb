/** Tracks the views that each user of the fake Slack server has open: a stack of modals, and the app's Home tab. */
import { type Block, blockList, type Fields, fields, string } from './fields.ts'
import type { FieldValue } from './form-values.ts'

/** A user's open modal or Home tab. */
export interface View {
  kind: 'view'
  id: string
  user: string
  title: string
  callbackId: string
  blocks: Block[]
  /** The complete view, as the Web API returned it. */
  raw: Fields
  /** What the user has typed or selected so far, by `block_id`. */
  typed: Record<string, FieldValue>
}

function readView(user: string, raw: Fields): View {
  const title = string(fields(raw.title).text)
  return {
    kind: 'view',
    id: string(raw.id),
    user,
    title,
    callbackId: string(raw.callback_id),
    blocks: blockList(raw.blocks),
    raw,
    typed: {},
  }
}

/**
 * Returns the view after an update. As in Slack, an input only keeps its value if its `block_id` and `action_id` are
 * unchanged (docs.slack.dev/surfaces/modals).
 */
function updatedView(before: View, raw: Fields): View {
  const view = readView(before.user, raw)
  const actionIdOf = ({ blocks }: View, blockId: string) =>
    fields(blocks.find(({ block_id }) => block_id === blockId)?.element).action_id
  const kept = Object.entries(before.typed).filter(
    ([blockId]) => actionIdOf(view, blockId) === actionIdOf(before, blockId),
  )
  return { ...view, typed: Object.fromEntries(kept) }
}

/**
 * Each user's stack of open modals. `open` replaces the whole stack, and `replace` updates the view with the same ID.
 */
export interface Views {
  top(user: string): View | undefined
  open(user: string, raw: Fields): void
  push(user: string, raw: Fields): void
  replace(raw: Fields): void
  pop(user: string): void
  clear(user: string): void
  /** Returns the Home tab that was last published for this user. */
  home(user: string): View | undefined
  publish(user: string, raw: Fields): void
}

export function createViews(changed: () => void): Views {
  const stacks = new Map<string, View[]>()
  const homes = new Map<string, View>()
  function set(user: string, stack: View[]): void {
    stacks.set(user, stack)
    changed()
  }
  const stackOf = (user: string) => stacks.get(user) ?? []
  return {
    top: (user) => stackOf(user).at(-1),
    open: (user, raw) => set(user, [readView(user, raw)]),
    push: (user, raw) => set(user, [...stackOf(user), readView(user, raw)]),
    replace(raw) {
      for (const [user, stack] of stacks)
        set(
          user,
          stack.map((view) => (view.id === raw.id ? updatedView(view, raw) : view)),
        )
    },
    pop: (user) => set(user, stackOf(user).slice(0, -1)),
    clear: (user) => set(user, []),
    home: (user) => homes.get(user),
    publish: (user, raw) => void homes.set(user, readView(user, raw)),
  }
}
