/** Normalizes a word for comparison by lowercasing it and removing accents. */
export const normalizeWord = (text: string): string =>
  text
    .toLowerCase()
    .normalize('NFD')
    .replace(/\p{Diacritic}/gu, '')
