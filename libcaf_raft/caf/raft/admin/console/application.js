// What the application adds to the console: nothing, until it replaces this file.
// `Application` in types.d.ts describes what it may export.

export {};
