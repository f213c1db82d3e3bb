import type { Check } from '../check.ts'

export const silentGuests: Check = {
  id: 'answers',
  title: { en: 'Guests that answer', es: 'Máquinas que responden' },
  kinds: [],
}
