/** Layout checks for the web chat's browser tests. They measure what a user sees at the page's current size. */
import type { Locator, Page } from 'playwright-core'

/**
 * Returns the values in fields and table cells that wrap onto three or more lines. A value is a line of up to 48
 * characters, or a single word of a longer line, so a long sentence may wrap freely.
 */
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

/** Returns whether the whole card is visible without scrolling. A card taller than the list must start at its top. */
export function isInView(card: Locator): Promise<boolean> {
  return card.evaluate((element) => {
    const tolerancePx = 2
    const list = element.closest('.messages')!.getBoundingClientRect()
    const { top, height } = element.getBoundingClientRect()
    return top > list.top - tolerancePx && top + Math.min(height, list.height) < list.bottom + tolerancePx
  })
}

/** Returns the labels of the buttons that have a filled background, which is how the chat highlights a step. */
export async function listFilledButtons(page: Page): Promise<string[]> {
  // Move the mouse away first, because a danger button is also filled on hover.
  await page.mouse.move(0, 0)
  return page.locator(':is(.messages, .tour) .actions button:enabled').evaluateAll((buttons: HTMLElement[]) => {
    const plainColour = getComputedStyle(document.querySelector('.entry')!).backgroundColor
    return buttons
      .filter((button) => getComputedStyle(button).backgroundColor !== plainColour)
      .map((button) => button.innerText)
  })
}
