/** Sends test conversations without running their jobs. The clusters never change, so a file's tests can share them. */
import { afterAll, beforeAll } from 'vitest'
import { openSite, type Site } from './sites.ts'

export let office: Site
export let fresh: Site

/**
 * Starts a new conversation from messages separated by ` / `. Returns the last reply, along with the number of replies
 * that haven't been replaced by another.
 */
export async function talk(conversation: string, { harness, place } = office) {
  harness.conversations.forget()
  harness.enqueued.length = 0
  const cards = []
  for (const line of conversation.split(' / ')) cards.push(await harness.say(line, 'admin', 'en', place))
  const shown = cards.filter(({ key }) => harness.outbox.cards.get(key)!.message.replacedBy === undefined)
  return { ...cards.at(-1)!, shownCount: shown.length }
}

/** Registers the hooks that open and close `office` and `fresh`. Call it at the top of a test file. */
export function useSites(): void {
  beforeAll(async () => {
    ;[office, fresh] = await Promise.all([openSite('office'), openSite('new')])
  })
  afterAll(() => Promise.all([office.harness.close(), fresh.harness.close()]))
}
