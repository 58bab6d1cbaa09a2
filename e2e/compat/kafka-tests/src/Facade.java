package kafkatests;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.mockito.MockMakers;
import org.mockito.Mockito;
import org.mockito.invocation.InvocationOnMock;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Stands in for an object inside Kafka's broker, and has some of its methods. A call of any other
 * method makes the test not applicable.
 */
final class Facade {
  /** A method. A result that is itself a facade gets the method's return type. */
  interface Function {
    Object call(Object[] arguments) throws Exception;
  }

  /** A method without a result. */
  interface Action {
    void run(Object[] arguments) throws Exception;
  }

  private final Map<String, Function> methods = new HashMap<>();

  Facade function(String name, Function function) {
    methods.put(name, function);
    return this;
  }

  Facade getter(String name, Callable<?> getter) {
    return function(name, arguments -> getter.call());
  }

  Facade action(String name, Action action) {
    return function(
        name,
        arguments -> {
          action.run(arguments);
          return null;
        });
  }

  boolean has(Method method) {
    return methods.containsKey(method.getName());
  }

  /** Calls a method, and converts its result to the type that the caller expects. */
  Object call(Method method, Object[] arguments) throws Exception {
    if (!has(method)) {
      throw new NotApplicable(method);
    }
    Object result = methods.get(method.getName()).call(arguments);

    Class<?> type = method.getReturnType();
    if (type == Option.class) {
      return Option.apply(result);
    }
    if (type == Optional.class) {
      return Optional.ofNullable(result);
    }
    if (type.getName().startsWith("scala.") && result instanceof List<?> list) {
      return CollectionConverters.asScala(list).toList();
    }
    return result instanceof Facade facade ? facade.as(type) : result;
  }

  /** An instance of the type that has this facade's methods. */
  <T> T as(Class<T> type) {
    String maker = Modifier.isFinal(type.getModifiers()) ? MockMakers.INLINE : MockMakers.SUBCLASS;
    var settings = Mockito.withSettings().stubOnly().mockMaker(maker).defaultAnswer(this::dispatch);
    return Mockito.mock(type, settings);
  }

  private Object dispatch(InvocationOnMock invocation) throws Throwable {
    Method method = invocation.getMethod();
    // Scala compiles a default argument to such a method.
    if (method.getName().contains("$default$")) {
      return invocation.callRealMethod();
    }
    if (method.getName().equals("toString")) {
      return "a facade with " + methods.keySet();
    }
    return call(method, invocation.getRawArguments());
  }
}
