import { test } from 'vitest'
import { expectFormsWithinLimits, expectMessagesWithinLimits } from './random-cards.ts'

test('250 messages at their worst stay inside every limit, and nothing in them is a mark of Slack’s', () => {
  expectMessagesWithinLimits(250)
})

test('120 forms at their worst are modals that Slack opens', () => {
  expectFormsWithinLimits(120)
})
