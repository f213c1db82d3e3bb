/** A word as it is compared: in lower case and without accents. */
export const normalizeWord = (text: string): string =>
  text
    .toLowerCase()
    .normalize('NFD')
    .replace(/\p{Diacritic}/gu, '')
