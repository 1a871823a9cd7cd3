#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <utility>
#include <vector>

// Draws the parts of all plots: a self-contained SVG with panels below each
// other.

namespace bench {

/// One axis of a panel.
struct axis {
  double least = 0;
  double most = 1;
  bool logarithmic = false;
  /// The values with a grid line and a label.
  std::vector<double> ticks{};
  /// Added to the labels.
  std::string suffix{};

  /// The position of a value on the axis: 0 at `least`, 1 at `most`. Values
  /// beyond the ends are moved to them.
  double share(double value) const;
};

/// An axis with ticks at 1, 2 and 5 of each decade.
/// @pre 0 < least < most.
axis logarithmic_axis(double least, double most);

/// An axis from zero to `most` or a little more, with ticks at round values.
/// @pre most > 0.
axis linear_axis(double most);

using point = std::pair<double, double>;

/// One panel.
class plot_canvas {
public:
  /// @param out    The drawing is appended to it.
  /// @param number The position of the panel from the top, starting at zero.
  plot_canvas(std::string& out, size_t number, axis x, axis y);

  /// @param unit The unit of the x axis.
  void draw_axes(const std::string& title, const std::string& unit);

  /// @param curve The number of the curve, starting at zero; determines its
  ///              color.
  void draw_line(size_t curve, const std::vector<point>& points,
                 bool dashed = false);

  void draw_legend(size_t curve, const std::string& name);

private:
  double x_of(double value) const;
  double y_of(double value) const;
  void text(double x, double y, const std::string& content,
            const char* more = "");
  void line(double x1, double y1, double x2, double y2);

  std::string& out_;
  double top_;
  axis x_;
  axis y_;
};

/// @param draw Draws the panel with this number.
std::string
svg_of(size_t panels,
       const std::function<void(std::string& out, size_t number)>& draw);

} // namespace bench
