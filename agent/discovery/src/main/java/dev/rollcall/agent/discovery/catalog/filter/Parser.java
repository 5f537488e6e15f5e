package dev.rollcall.agent.discovery.catalog.filter;

import dev.rollcall.agent.discovery.catalog.filter.FilterFields.Operator;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Recursive descent parser for filters. Grammar:
 *
 * <pre>
 * or      = and { "or" and }
 * and     = not { "and" not }
 * not     = "not" not | "(" or ")" | test
 * test    = selector ( "==" | "!=" | ["not"] "contains" | "not matches" | "matches" ) value
 *         | selector "is" ["not"] "empty"
 *         | value ["not"] "in" selector
 * </pre>
 *
 * @param <S> see {@link FilterFields}
 * @param <T> see {@link FilterFields}
 */
final class Parser<S, T> {
    private static final String OPERATORS = "==, !=, contains, matches, in or is empty";

    private final List<Token> tokens;
    private final FilterFields<S, T> fields;
    private final RegexCompiler regexes = new RegexCompiler();
    private int at;
    private int depth;
    private int tests;

    private Parser(List<Token> tokens, FilterFields<S, T> fields) {
        this.tokens = tokens;
        this.fields = fields;
    }

    static <S, T> Expression<T> parse(List<Token> tokens, FilterFields<S, T> fields) {
        Parser<S, T> parser = new Parser<>(tokens, fields);
        Expression<T> whole = parser.or();
        parser.expect(next -> next.kind() == Token.Kind.END, "'and', 'or' or the end");
        return whole;
    }

    private Expression<T> or() {
        return joined("or", this::and, Expression.Or::new);
    }

    private Expression<T> and() {
        return joined("and", this::not, Expression.And::new);
    }

    private Expression<T> joined(
            String word, Supplier<Expression<T>> operand, Function<List<Expression<T>>, Expression<T>> join) {
        List<Expression<T>> operands = new ArrayList<>();
        do {
            operands.add(operand.get());
        } while (skip(word));
        return operands.size() == 1 ? operands.get(0) : join.apply(List.copyOf(operands));
    }

    private Expression<T> not() {
        Token first = peek();
        if (skip("not")) {
            return nested(first, this::not).negate();
        }
        if (!first.isSymbol("(")) {
            return test();
        }
        at++;
        Expression<T> inner = nested(first, this::or);
        expect(next -> next.isSymbol(")"), "'and', 'or' or the ')' for character " + first.position());
        return inner;
    }

    private Expression<T> nested(Token opening, Supplier<Expression<T>> inner) {
        depth++;
        if (depth > Filter.MAX_DEPTH) {
            throw new FilterException(opening.position(), "nested more than " + Filter.MAX_DEPTH + " levels deep");
        }
        Expression<T> expression = inner.get();
        depth--;
        return expression;
    }

    private Expression<T> test() {
        Token first = peek();
        tests++;
        if (tests > Filter.MAX_TESTS) {
            throw new FilterException(first.position(), "more than " + Filter.MAX_TESTS + " tests");
        }
        List<String> left = operand("a field, a value, 'not' or '('");
        if (skip("in")) {
            return in(value(left), false);
        }
        if (peek().isWord("not") && tokens.get(at + 1).isWord("in")) {
            at += 2;
            return in(value(left), true);
        }
        return test(selector(first, left));
    }

    /** Parses the operator after a selector, and its value. */
    private Expression<T> test(S selector) {
        Token operator = next();
        if (operator.isSymbol("==") || operator.isSymbol("!=")) {
            fields.require(selector, Operator.EQUAL, operator.position());
            int position = peek().position();
            return negatedIf(operator.isSymbol("!="), fields.equal(selector, value(), position));
        }
        if (operator.isWord("is")) {
            boolean negated = skip("not");
            expect(next -> next.isWord("empty"), negated ? "'empty'" : "'empty' or 'not empty'");
            fields.require(selector, Operator.IS_EMPTY, operator.position());
            return negatedIf(negated, fields.empty(selector));
        }
        if (operator.isWord("not")) {
            Token negated =
                    expect(next -> next.isWord("contains") || next.isWord("matches"), "'contains', 'matches' or 'in'");
            return fields.negated(containsOrMatches(selector, negated));
        }
        return containsOrMatches(selector, operator);
    }

    private Expression<T> containsOrMatches(S selector, Token operator) {
        if (operator.isWord("contains")) {
            fields.require(selector, Operator.CONTAINS, operator.position());
            return fields.contains(selector, value());
        }
        if (operator.isWord("matches")) {
            fields.require(selector, Operator.MATCHES, operator.position());
            int position = peek().position();
            return fields.matches(selector, regexes.compile(value(), position));
        }
        throw expected(operator, "an operator: " + OPERATORS);
    }

    private Expression<T> in(String value, boolean negated) {
        Token first = peek();
        S selector = selector(first, operand("a field: " + fields.names()));
        fields.require(selector, Operator.CONTAINS, first.position());
        return negatedIf(negated, fields.contains(selector, value));
    }

    private Expression<T> negatedIf(boolean negated, Expression<T> test) {
        return negated ? fields.negated(test) : test;
    }

    private String value() {
        return value(operand("a value"));
    }

    /** Returns the text of a value. An unquoted value may have been parsed as a selector. */
    private static String value(List<String> operand) {
        return String.join(".", operand);
    }

    private S selector(Token first, List<String> operand) {
        if (first.kind() == Token.Kind.STRING && first.text().startsWith("/")) {
            return fields.selector(pointer(first.text()), first.position());
        }
        if (first.kind() != Token.Kind.WORD) {
            throw new FilterException(
                    first.position(), "expected 'in' or 'not in' and a field after a value, as in \"blue\" in tags");
        }
        return fields.selector(operand, first.position());
    }

    /** Splits a JSON pointer (RFC 6901), an alternative syntax for selectors. */
    private static List<String> pointer(String text) {
        return Stream.of(text.substring(1).split("/", -1))
                .map(part -> part.replace("~1", "/").replace("~0", "~"))
                .toList();
    }

    /** Parses a string, a number, or a word followed by its path. */
    private List<String> operand(String expected) {
        Token first = expect(next -> next.kind() != Token.Kind.END && next.kind() != Token.Kind.SYMBOL, expected);
        List<String> path = new ArrayList<>(List.of(first.text()));
        while (first.kind() == Token.Kind.WORD && (peek().isSymbol(".") || peek().isSymbol("["))) {
            Token key;
            if (next().isSymbol(".")) {
                key = expect(next -> next.kind() == Token.Kind.WORD, "a name after the dot");
            } else {
                key = expect(next -> next.kind() == Token.Kind.STRING, "a key in double quotes");
                expect(next -> next.isSymbol("]"), "']'");
            }
            path.add(key.text());
        }
        return path;
    }

    private Token peek() {
        return tokens.get(at);
    }

    /** Returns the next token; at the end of the filter, always {@link Token.Kind#END}. */
    private Token next() {
        Token token = tokens.get(at);
        at = Math.min(at + 1, tokens.size() - 1);
        return token;
    }

    private Token expect(Predicate<Token> valid, String expected) {
        if (!valid.test(peek())) {
            throw expected(peek(), expected);
        }
        return next();
    }

    private boolean skip(String word) {
        boolean there = peek().isWord(word);
        if (there) {
            at++;
        }
        return there;
    }

    private static FilterException expected(Token found, String expected) {
        return new FilterException(found.position(), "expected " + expected + ", found " + found.found());
    }
}
