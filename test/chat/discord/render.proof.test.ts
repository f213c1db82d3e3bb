import { test } from 'vitest'
import { expectRandomCardsWithinLimits } from './random-cards.ts'

test('300 random cards stay within every limit of Discord', () => expectRandomCardsWithinLimits(300))
