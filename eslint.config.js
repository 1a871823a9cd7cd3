// Rules for the scripts of web pages, which browsers run as they are, and their tests.
import js from '@eslint/js';

export default [
  js.configs.recommended,
  {
    languageOptions: {
      sourceType: 'script',
      globals: {document: 'readonly', window: 'readonly'},
    },
    linterOptions: {reportUnusedDisableDirectives: 'error'},
    rules: {
      eqeqeq: 'error',
      'no-var': 'error',
      'prefer-const': 'error',
      strict: ['error', 'global'],
      // Text from a cluster or a test run must never become HTML.
      'no-restricted-properties': [
        'error',
        ...['innerHTML', 'outerHTML', 'insertAdjacentHTML'].map(
          property => ({property, message: 'Use textContent.'})),
      ],
    },
  },
  {
    files: ['eslint.config.js', 'libcaf_raft/caf/raft/admin/console/**',
            'apps/kvnode/console/**', 'test/{console,memory}/**', 'scripts/*.js'],
    languageOptions: {sourceType: 'module'},
    // tsc knows all names (scripts/check-console).
    rules: {'no-undef': 'off'},
  },
];
