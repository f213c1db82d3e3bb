import { type Block, blockList, type Fields, fields, string } from './fields.ts'
import type { FieldValue } from './form-values.ts'

/** A modal as its owner has it open. */
export interface View {
  kind: 'view'
  id: string
  user: string
  title: string
  callbackId: string
  blocks: Block[]
  /** All of it, as the Web API gave it. */
  raw: Fields
  /** What its owner has typed or picked so far, by block_id. */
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

/** Slack keeps what is in an input only if its block_id and its action_id stay (docs.slack.dev/surfaces/modals). */
function updatedView(before: View, raw: Fields): View {
  const view = readView(before.user, raw)
  const actionIn = ({ blocks }: View, blockId: string) =>
    fields(blocks.find(({ block_id }) => block_id === blockId)?.element).action_id
  const kept = Object.entries(before.typed).filter(([blockId]) => actionIn(view, blockId) === actionIn(before, blockId))
  return { ...view, typed: Object.fromEntries(kept) }
}

/** Each person's stack of open modals. */
export interface Views {
  top(user: string): View | undefined
  open(user: string, raw: Fields): void
  push(user: string, raw: Fields): void
  replace(raw: Fields): void
  pop(user: string): void
  clear(user: string): void
  /** The Home tab as it was last published for this person. */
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
