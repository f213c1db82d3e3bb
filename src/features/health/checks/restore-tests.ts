import type { Check } from '../check.ts'

export const restoreTests: Check = {
  id: 'restores',
  title: { en: 'Restore tests', es: 'Pruebas de restauración' },
  kinds: [],
}
