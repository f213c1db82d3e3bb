const en = {
  class: 'Class',
  places: (count: number, size: number) => `${count} of ${size} places taken`,
  joinAt: 'Students join at',
  nobody: 'Nobody has joined yet.',
  forAll: 'In every practice cluster',
  cut: (node: string) => `Cut power of ${node}`,
  restore: (node: string) => `Power on ${node}`,
  export: 'Export results (CSV)',
  personalPins: 'Personal PINs',
}

const es: typeof en = {
  class: 'Clase',
  places: (count, size) => `${count} de ${size} cupos ocupados`,
  joinAt: 'Los estudiantes entran en',
  nobody: 'Nadie ha entrado todavía.',
  forAll: 'En todos los clústeres de práctica',
  cut: (node) => `Cortar energía de ${node}`,
  restore: (node) => `Encender ${node}`,
  export: 'Exportar resultados (CSV)',
  personalPins: 'PIN personales',
}

export const teacherWords = { en, es }
