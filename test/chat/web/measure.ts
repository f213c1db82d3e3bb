/** Measures what a person sees of the web chat's cards at the page's present size. */
import type { Locator, Page } from 'playwright-core'

/** The values of fields and tables that take three lines or more. A value is short or has no spaces; a sentence is none. */
export function listBrokenValues(page: Page): Promise<string[]> {
  return page.locator('.card :is(td, dd)').evaluateAll((holders) => {
    const broken: string[] = []
    for (const holder of holders) {
      const texts = document.createTreeWalker(holder, NodeFilter.SHOW_TEXT)
      while (texts.nextNode()) {
        for (const { 0: value, index } of texts.currentNode.textContent!.matchAll(/^.{1,48}$|\S+/gm)) {
          const range = new Range()
          range.setStart(texts.currentNode, index)
          range.setEnd(texts.currentNode, index + value.length)
          if (new Set([...range.getClientRects()].map(({ top }) => top)).size > 2) broken.push(value)
        }
      }
    }
    return broken
  })
}

/** Whether the whole card is seen without scrolling. One that is taller than the list must begin at its top. */
export function isInView(card: Locator): Promise<boolean> {
  return card.evaluate((element) => {
    const tolerancePx = 2
    const list = element.closest('.messages')!.getBoundingClientRect()
    const { top, height } = element.getBoundingClientRect()
    return top > list.top - tolerancePx && top + Math.min(height, list.height) < list.bottom + tolerancePx
  })
}

/** The labels of the chat's buttons that are filled with a colour, which is how a step is highlighted. */
export async function listFilledButtons(page: Page): Promise<string[]> {
  // A dangerous button is also filled while the mouse is on it.
  await page.mouse.move(0, 0)
  return page.locator(':is(.messages, .tour) .actions button:enabled').evaluateAll((buttons: HTMLElement[]) => {
    const plainColour = getComputedStyle(document.querySelector('.entry')!).backgroundColor
    return buttons
      .filter((button) => getComputedStyle(button).backgroundColor !== plainColour)
      .map((button) => button.innerText)
  })
}
